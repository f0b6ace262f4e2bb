using ShardStore.Resp;
using ShardStore.Simulation.Clients;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>The clocks of a leader's virtual machine stand still while the other replicas elect a new leader.</summary>
public sealed class PausedMachineTests
{
    private const long PauseMicros = 3_000_000;

    [Theory]
    [InlineData("GET b")]
    [InlineData("EVAL return(redis.call('get','b')) 1 b")]
    [InlineData("EVAL_RO return(redis.call('get','b')) 1 b")]
    [InlineData("MULTI;GET b;EXEC")]
    [InlineData("KEYS {b}*")]
    [InlineData("SCAN 0 MATCH {b}* COUNT 1000")]
    [InlineData("MGET b a")]
    public void Only_a_read_under_a_lease_returns_the_old_value(string read)
    {
        // Only the standalone port reads across shards, and it logs every script.
        bool[] ports = read == "MGET b a" ? [true] : read.Contains("redis.call") ? [false] : [true, false];
        foreach (var isStandalone in ports)
        {
            Assert.Contains("old", ReadAfterPause(read, isStandalone, hasLeases: true));
            Assert.DoesNotContain("old", ReadAfterPause(read, isStandalone, hasLeases: false));
        }
    }

    [Fact]
    public void A_follower_that_is_paused_with_its_leader_is_no_majority_of_five()
    {
        var calm = new CalmCluster(configure: shape => shape with { Nodes = 5, Replicas = 5 });
        var paused = calm.NodeOf(calm.Leader!);
        var loyal = calm.Cluster.Node((paused.Number % 5) + 1);
        loyal.Stores!.IsOnDisk = loyal.Stores.IsPartlyOnDisk = () => false;
        var client = new ClientConnection(loyal, isStandalone: true);
        Call(calm, client, "SET b old;SET {b}old 1");
        calm.WaitUntil(() => Call(calm, client, "GET b") == "old" && loyal.Core!.Gateway.ReplicaReadCount > 0);

        Overwrite(calm, [paused, loyal]);

        Assert.DoesNotContain("old", Call(calm, client, "GET b"));
    }

    [Fact]
    public void Random_runs_find_a_stale_read_if_clocks_stop_under_a_lease()
    {
        var failures = Enumerable.Range(1, 40)
            .Select(seed => Simulator.Run(new RunPlan(seed) { HasLeases = true, StopsClocks = true }).Failure);
        Assert.Contains(failures, failure => failure?.Contains("no order explains") == true);
    }

    [Fact]
    public void Every_node_serves_reads_without_a_log_entry_and_expires_keys()
    {
        var calm = new CalmCluster();
        var clients = calm.Cluster.Nodes.Select(node => new ClientConnection(node, isStandalone: true)).ToArray();
        Call(calm, clients[0], "MSET a 1 b 2;SET {b}short 3 PX 100");
        calm.WaitUntil(() => calm.Leader!.Shard!.Store.KeyCount == 1);
        calm.Run(500_000);
        var index = calm.Leader!.Raft.LastIndex;

        string[] reads = ["GET b", "EXISTS a b", "DBSIZE"];
        Assert.All(clients, client => Assert.All(reads, read => Assert.Equal("2", Call(calm, client, read))));
        var direct = new ClientConnection(calm.NodeOf(calm.Leader), isStandalone: false);
        Assert.Equal("2", Call(calm, direct, "EVAL return(redis.call('get','b')) 1 b"));
        Assert.Equal(index, calm.Leader.Raft.LastIndex);
    }

    private static string ReadAfterPause(string read, bool isStandalone, bool hasLeases)
    {
        var calm = new CalmCluster(configure: shape => shape with { HasLeases = hasLeases, Nodes = 3 });
        var paused = calm.NodeOf(calm.Leader!);
        calm.MoveLeader(CalmCluster.Shard + 1, paused);
        var client = new ClientConnection(paused, isStandalone);
        Call(calm, client, "SET b old;SET {b}old 1");
        calm.WaitUntil(() => Call(calm, client, read).Contains("old", StringComparison.Ordinal));
        Overwrite(calm, [paused]);
        return Call(calm, client, read);
    }

    /// <summary>Returns when the machines resume. They stay cut off from the others.</summary>
    private static void Overwrite(CalmCluster calm, SimulatedNode[] paused)
    {
        var others = calm.Cluster.Nodes.Except(paused).ToArray();
        foreach (var (node, other) in paused.SelectMany(node => others.Select(other => (node, other))))
        {
            calm.Cluster.Network.Block(other.Number, node.Number);
            calm.Cluster.Network.Block(node.Number, other.Number);
        }
        var resumesMicros = calm.World.NowMicros + PauseMicros;
        Array.ForEach(paused, node => node.Clock.Freeze(PauseMicros));
        calm.WaitUntil(() => others.Any(node => node.Group(CalmCluster.Shard) is { IsReadyLeader: true }));
        var leader = others.First(node => node.Group(CalmCluster.Shard) is { IsReadyLeader: true });
        Assert.Equal("1", Call(calm, new ClientConnection(leader, isStandalone: false), "SET b new;DEL {b}old"));
        calm.World.Events.RunUntil(resumesMicros);
    }

    /// <summary>Returns the text of the last reply.</summary>
    private static string Call(CalmCluster calm, ClientConnection client, string lines)
    {
        var text = "";
        foreach (var line in lines.Split(';'))
            client.Send(line.Split(' '), reply => text = TextOf(reply!.Value));
        client.Flush();
        calm.WaitUntil(() => client.IsIdle);
        return text;
    }

    private static string TextOf(RespReply reply) =>
        reply.Items.IsEmpty ? $"{reply}" : string.Join(' ', reply.Items.ToArray().Select(TextOf));
}
