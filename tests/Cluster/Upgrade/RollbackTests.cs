using System.Net;
using System.Security.Cryptography;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;
using ShardStore.Tests.Load;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Upgrade;

/// <summary>Runs the real programs of earlier releases beside this one. CI builds only the previous one.</summary>
[Trait("Category", Categories.Processes)]
public sealed class RollbackTests(ITestOutputHelper output)
{
    private const string Previous = "1.5.0";
    private const string Finalized = "The upgrade to 1.6.0 is finalized";

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(120);

    [LongTheory]
    [InlineData("dotnext")]
    [SoakRow("builtin")]
    public async Task A_cluster_is_upgraded_rolled_back_upgraded_and_finalized_under_load(string controlPlane)
    {
        var previous = await BuildAsync(Previous);
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape
        {
            Nodes = 4,
            Shards = 2,
            CheckpointMb = 1,
            FirstProgram = previous,
            HasStandalonePorts = true,
            More = ["--control-plane", controlPlane],
        });
        using var api = new AdminApi(cluster.AdminPorts);
        await using var load = await EveryTypeLoad.StartAsync(cluster);
        using var transactions = new TransactionLoad { ExpectsOutages = true };
        IPEndPoint[] standalone = [.. cluster.StandalonePorts.Select(port => new IPEndPoint(IPAddress.Loopback, port))];
        transactions.Start(standalone);
        await load.AdvanceAsync();
        var backup = await StartBackupAsync(cluster, api);

        await SwitchAsync(cluster, load, program: null, 0, 1);
        (await FinalizeAsync(cluster)).AssertRefused(1, $"n3 runs release {Previous}", $"n4 runs release {Previous}");
        await transactions.ProgressAsync();
        // A split and a move compare the content hashes of replicas, which here run different releases.
        await api.ReshardAsync(new ReshardRequest("split", [1], [4096]), s_patience);
        await MoveAsync(cluster, api, shard: 2);
        await SwitchAsync(cluster, load, program: null, 2, 3);
        Assert.Contains($"A rollback to {Previous} is possible", await CtlAsync(cluster, "upgrade", "status"));
        Assert.Contains("run ctl upgrade finalize", await CtlAsync(cluster, "status"));
        Assert.Equal(":0", await PublishLargeAsync(cluster));
        await api.ReshardAsync(new ReshardRequest("split", [2], [12288]), s_patience);
        await MoveAsync(cluster, api, shard: 3);

        await SwitchAsync(cluster, load, previous, 0, 1, 2, 3);
        await MoveAsync(cluster, api, shard: 4);
        await SwitchAsync(cluster, load, program: null, 0, 1, 2);
        await StopAsync(cluster, 3);
        (await FinalizeAsync(cluster)).AssertRefused(1, "n4 is down");
        cluster.Start(3);
        await cluster.WaitReadyAsync();
        await Waiting.UntilAsync(async () => (await api.ClusterAsync()).State == "ok", s_patience, cluster.Errors);
        Assert.Contains(Finalized, (await FinalizeAsync(cluster)).Checked());
        Assert.Null((await api.ClusterAsync()).UpgradeReminder);
        Assert.Equal(":0", await PublishLargeAsync(cluster));

        await cluster.KillAsync(3);
        await AssertRefusesDirectoryAsync(cluster, 3);
        cluster.Start(3);
        await cluster.WaitReadyAsync();
        await MoveAsync(cluster, api, shard: 5);
        await load.AdvanceAsync();
        await load.VerifyAsync();
        await VerifyBackupAsync(cluster, api, backup);
        await transactions.CheckAsync(standalone[0]);
        var corrupt = (await api.EventsAsync()).Where(entry => entry.Kind == EventKinds.Corruption);
        Safety.Equal("", string.Join('\n', corrupt.Select(entry => entry.Text)), "the replicas that differed");
        new Figures(output).Write($"rollback to {Previous} on {controlPlane}: {load.Rounds} rounds of writes to every "
            + $"type, and {transactions.AnsweredCount} requests across shards");
    }

    [LongFact]
    public async Task A_new_cluster_is_finalized()
    {
        await using var fresh = await LiveCluster.StartAsync(new ClusterShape { Nodes = 1, Replicas = 1 });
        Assert.Contains(Finalized, await CtlAsync(fresh, "upgrade", "status"));
        await fresh.StopAsync(0);
        await AssertRefusesDirectoryAsync(fresh, 0);

        await using (var encrypted = InProcessCommand.Start(
            [.. fresh.ArgumentsOf(0), "--encryption-key-command", $"echo {new string('7', 64)}"]))
            (await fresh.ConnectAtOnceAsync()).Dispose();
        await AssertRefusesDirectoryAsync(fresh, 0, "its format is version 4");
    }

    /// <summary>CI has these rejections with stand-ins, in <see cref="ReleaseArchiveTests"/> and the tests of a node.
    /// </summary>
    [LongTheory]
    [SoakRow("1.4.0")]
    public async Task An_older_release_and_this_one_reject_each_other_and_change_nothing(string release)
    {
        var (older, data) = (await BuildAsync(release), new ReleaseArchive(release));
        await using var cluster = await LiveCluster.StartAsync(
            ReleaseArchive.Shape with { FirstProgram = older }, cluster => data.UnpackNodesAsync("dotnext", cluster));
        using var api = new AdminApi(cluster.AdminPorts);

        await cluster.StopAsync(2);
        cluster.Start(2);
        var (code, errors) = await cluster.WaitEndAsync(2, s_patience);
        Assert.Equal((1, true), (code, errors.Contains("Upgrade all nodes to 1.5.0")));
        cluster.StartProgram(2, older);
        await cluster.WaitReadyAsync();
        await data.CheckKeysAsync(cluster, replicas: 2);
        await AssertCannotJoinAsync(NodeProcess.Program, "Upgrade all nodes to 1.5.0");

        for (var node = 0; node < cluster.Count; node++)
            await cluster.KillAsync(node);
        cluster.Start(0);
        cluster.Start(1);
        (await cluster.ConnectAtOnceAsync(0)).Dispose();
        (await cluster.ConnectAtOnceAsync(1)).Dispose();
        cluster.StartProgram(2, older);
        await Waiting.UntilAsync(
            () => Task.FromResult(cluster.Errors().Contains("it runs a release before 1.5.0")), s_patience,
            cluster.Errors);
        await AssertCannotJoinAsync(older, "a new node must run release 1.6.0");
        await cluster.KillAsync(2);
        cluster.Start(2);
        await cluster.WaitReadyAsync();
        await data.CheckKeysAsync(cluster, replicas: 2);

        async Task AssertCannotJoinAsync(string program, string reason)
        {
            var ports = Ports.Free(3).Select(port => $"127.0.0.1:{port}").ToArray();
            var run = await ToolProcess.RunAsync(
                "dotnet", program, "node", "--id", "n4", "--dir", cluster.DirOf(3), "--listen", ports[0],
                "--peer-listen", ports[1], "--admin-listen", ports[2],
                "--join-existing", $"127.0.0.1:{cluster.AdminPorts[0]}");
            Assert.Contains(reason, run.Errors);
            Assert.Equal(cluster.Count, (await api.NodesAsync()).Length);
        }
    }

    /// <summary>Returns the repository and the option for its key.</summary>
    private static async Task<string[]> StartBackupAsync(LiveCluster cluster, AdminApi api)
    {
        var key = Path.Combine(cluster.Folder, "key");
        await File.WriteAllTextAsync(key, new string('k', 44));
        string[] words = [Path.Combine(cluster.Folder, "repository"), "--key-file", key];
        await CtlAsync(cluster, ["backup", "start", "--to", .. words]);
        await api.AwaitBackupAsync();
        return words;
    }

    private static async Task VerifyBackupAsync(LiveCluster cluster, AdminApi api, string[] backup)
    {
        await api.AwaitBackupAsync();
        var verified = await CtlAsync(cluster, ["backup", "verify", "--temp", cluster.Folder, "--from", .. backup]);
        Assert.Single(verified.Split("restorable from")[1..]);
    }

    private static async Task<string> BuildAsync(string release)
    {
        await using var build = ToolProcess.Start(
            Path.Combine(ProgramRun.RepositoryRoot(), ".ci", "build-release"), release);
        return (await build.WaitAsync(TimeSpan.FromMinutes(10))).Checked().Trim();
    }

    private static Task<string> CtlAsync(LiveCluster cluster, params string[] words) =>
        Ctl.RunAsync(cluster.AdminPorts[0], words);

    private static Task<ToolResult> FinalizeAsync(LiveCluster cluster) =>
        Ctl.TryRunAsync(cluster.AdminPorts[0], "upgrade", "finalize");

    private static async Task<string> PublishLargeAsync(LiveCluster cluster)
    {
        using var client = await cluster.ConnectAsync(1);
        return client.Call([.. "publish"u8], [.. "results"u8], new byte[2 << 20]);
    }

    private static async Task StopAsync(LiveCluster cluster, int node)
    {
        await CtlAsync(cluster, "can-stop", $"n{node + 1}", "--watch");
        await cluster.StopAsync(node);
    }

    /// <summary>Without a program, the nodes restart with the release under test.</summary>
    private static async Task SwitchAsync(
        LiveCluster cluster, EveryTypeLoad load, string? program, params int[] nodes)
    {
        foreach (var node in nodes)
        {
            await StopAsync(cluster, node);
            if (program is null)
                cluster.Start(node);
            else
                cluster.StartProgram(node, program);
            await cluster.WaitReadyAsync();
            await load.AdvanceAsync();
        }
    }

    private static async Task MoveAsync(LiveCluster cluster, AdminApi api, int shard)
    {
        var holders = (await api.ShardAsync(shard)).Replicas.Select(replica => replica.Node).ToArray();
        var spare = (await api.NodesAsync()).Single(node => !holders.Contains(node.Name));
        await CtlAsync(cluster, "migrate", $"{shard}", "--from", holders[0], "--to", spare.Name, "--watch");
    }

    private static async Task AssertRefusesDirectoryAsync(
        LiveCluster cluster, int node, string reason = "supports only level 6")
    {
        var before = ContentsOf(cluster.DirOf(node));
        cluster.StartProgram(node, await BuildAsync(Previous));
        var (code, errors) = await cluster.WaitEndAsync(node, s_patience);
        Assert.Equal(1, code);
        Assert.Contains(reason, errors);
        Assert.Equal(before, ContentsOf(cluster.DirOf(node)));
    }

    private static string[] ContentsOf(string directory) =>
    [
        .. Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal).Select(
            path => $"{path} {File.GetLastWriteTimeUtc(path).Ticks} "
                + Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))),
    ];
}
