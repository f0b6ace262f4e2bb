using ShardStore.Cluster.Tests.BadInput;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Commands;

/// <summary>A node process that runs out of file descriptors, or hangs while it stops.</summary>
[Trait("Category", Categories.Processes)]
public sealed class NodeRecoveryTests
{
    private const string Prlimit = OutsidePrograms.Prlimit;
    private const string Strace = OutsidePrograms.Strace;
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(60);

    /// <summary>A limit that leaves no descriptor would stop the node as soon as it has to open a file, so only the
    /// listeners get the error.</summary>
    [ToolFact(Strace, Prlimit)]
    public async Task Listeners_survive_running_out_of_file_descriptors_and_clients_cannot_cause_it()
    {
        await using var cluster = await LiveCluster.StartAsync(
            new ClusterShape { Nodes = 1, Replicas = 1, Shards = 1, UsesProcesses = true });
        var node = cluster.ProcessOf(0);
        await using var strace = ToolProcess.Start(
            Strace, "-f", "-p", $"{node.Id}", "-o", "/dev/null", "-e", "trace=accept4",
            "-e", "inject=accept4:error=EMFILE");
        await Waiting.UntilAsync(
            () => strace.Errors.Contains("attached", StringComparison.Ordinal), s_deadline, () => strace.Errors);

        var peer = RawConnection.To(cluster.PeerPorts[0]);
        using var client = await cluster.ConnectAsync();
        await Waiting.UntilAsync(
            () => node.Errors.Contains("Failed to accept a peer connection", StringComparison.Ordinal)
                && node.Errors.Contains("Failed to accept a client connection", StringComparison.Ordinal),
            s_deadline, cluster.Errors);
        strace.Interrupt();
        await strace.WaitAsync(s_deadline);

        await AssertPeerPortAnswersAsync(peer);
        Assert.Equal("+OK", client.Call("set k v"));
        await AssertClientsLeaveDescriptorsAsync(cluster);
    }

    /// <summary>Opening a FIFO that has no data blocks like a disk that no longer responds.</summary>
    [LongFact]
    public async Task A_process_that_hangs_exits_after_the_shutdown_deadline()
    {
        var folder = Directory.CreateTempSubdirectory("shardstore-test-");
        var fifo = Path.Combine(folder.FullName, "node.json");
        (await ToolProcess.RunAsync("mkfifo", fifo)).Checked();
        await using var node = NodeProcess.Start("node", "--config", fifo);
        await using (await Task.Run(() => new FileStream(fifo, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            .WaitAsync(s_deadline))
        {
            node.ExpectExit();
            Assert.Equal(1, await node.StopAsync());
        }
        Assert.Contains("graceful shutdown did not finish within 25 s", node.Errors, StringComparison.Ordinal);
        folder.Delete(recursive: true);
    }

    private static async Task AssertClientsLeaveDescriptorsAsync(LiveCluster cluster)
    {
        var limit = Directory.GetFileSystemEntries($"/proc/{cluster.ProcessOf(0).Id}/fd").Length + 100;
        (await ToolProcess.RunAsync(Prlimit, $"--pid={cluster.ProcessOf(0).Id}", $"--nofile={limit}:")).Checked();
        var clients = new List<RespClient>();
        string reply;
        do
        {
            clients.Add(await cluster.ConnectAsync());
            reply = clients[^1].Call("ping");
        }
        while (reply == "+PONG" && clients.Count < limit);
        Assert.Equal("-ERR max number of clients reached", reply);
        await AssertPeerPortAnswersAsync(RawConnection.To(cluster.PeerPorts[0]));
        await AssertOtherPortsLeaveDescriptorsAsync(cluster, limit);
        Assert.Equal("+OK", clients[0].Call("set k w"));
        clients.ForEach(client => client.Dispose());
    }

    private static async Task AssertOtherPortsLeaveDescriptorsAsync(LiveCluster cluster, int limit)
    {
        var (node, idle) = (cluster.ProcessOf(0), new List<RawConnection>());
        foreach (var (kind, port) in new[] { ("Admin", cluster.AdminPorts[0]), ("Peer", cluster.PeerPorts[0]) })
        {
            idle.AddRange(Enumerable.Range(0, 100).Select(_ => RawConnection.To(port)));
            await Waiting.UntilAsync(
                () => node.Errors.Contains($"{kind} connections are rejected", StringComparison.Ordinal),
                s_deadline, cluster.Errors);
            Assert.InRange(Directory.GetFileSystemEntries($"/proc/{node.Id}/fd").Length, 0, limit - (limit / 32));
        }
        idle.ForEach(connection => connection.Dispose());
    }

    /// <summary>Only a connection that was accepted is closed for an invalid greeting.</summary>
    private static async Task AssertPeerPortAnswersAsync(RawConnection connection)
    {
        using (connection)
        {
            connection.Send(new string('x', 100));
            await connection.ReceiveUntilClosedAsync();
        }
    }
}
