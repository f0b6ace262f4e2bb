using System.Collections.Immutable;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Tests.Commands;

namespace ShardStore.Node.Tests.Server;

/// <summary>What monitoring and clients are told of a cluster that is not whole.</summary>
public sealed class StandingTests
{
    [Fact]
    public async Task A_dead_node_is_told_as_dead_and_offered_to_nobody()
    {
        await using var cluster = LocalCluster.Start();
        cluster.Map = MapOf(nodes: 3, leaders: [1]);
        using var client = await cluster.ConnectAsync();
        Assert.Contains("7003", client.Call("cluster slots"), StringComparison.Ordinal);
        cluster.Down.Add(3);
        Assert.Contains(":7003@7103 master,fail - 0 0 9 disconnected\n", client.Call("cluster nodes"));
        Assert.Contains("7002", client.Call("cluster slots"), StringComparison.Ordinal);
        Assert.DoesNotContain("7003", client.Call("cluster slots"), StringComparison.Ordinal);
        Assert.DoesNotContain("7003", client.Call("cluster shards"), StringComparison.Ordinal);
        Assert.Contains("cluster_state:ok\r\n", client.Call("cluster info"), StringComparison.Ordinal);
        Assert.Contains("connected_slaves:1\r\n", client.Call("info replication"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_shard_that_waits_for_a_leader_is_given_to_a_copy_that_lives()
    {
        await using var cluster = LocalCluster.Start();
        cluster.Map = MapOf(nodes: 3, leaders: [3]);
        cluster.Down.Add(3);
        using var client = await cluster.ConnectAsync();
        Assert.StartsWith("[[:0, :16383, [\"127.0.0.1\", :7001,", client.Call("cluster slots"));
        Assert.Contains(
            "cluster_slots_ok:0\r\ncluster_slots_pfail:16384\r\ncluster_slots_fail:0\r\n", client.Call("cluster info"));
    }

    [Fact]
    public async Task Without_a_majority_the_cluster_has_failed()
    {
        await using var cluster = LocalCluster.Start();
        cluster.Map = MapOf(nodes: 3, leaders: [1, 2]);
        cluster.Down.UnionWith([2, 3]);
        using var client = await cluster.ConnectAsync();
        var info = client.Call("cluster info");
        Assert.StartsWith("\"cluster_state:fail\r\ncluster_slots_assigned:16384\r\ncluster_slots_ok:0\r\n", info);
        Assert.Contains("cluster_slots_fail:16384\r\n", info, StringComparison.Ordinal);
        Assert.Contains("\"health\", \"online\"", client.Call("cluster shards"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Slots_that_are_lost_fail_alone()
    {
        await using var cluster = LocalCluster.Start();
        var map = MapOf(nodes: 5, leaders: [1, 2]);
        cluster.Map = new ShardMap(map.Epoch, map.ClusterId, map.Nodes, map.Shards.SetItem(
            1, map.Shards[1] with { Replicas = Copies(2, 4, 5), LeaderNode = 4 }));
        cluster.Down.UnionWith([4, 5]);
        using var client = await cluster.ConnectAsync();
        var info = client.Call("cluster info");
        Assert.StartsWith("\"cluster_state:ok\r\ncluster_slots_assigned:16384\r\ncluster_slots_ok:8192\r\n", info);
        Assert.Contains("cluster_slots_fail:8192\r\n", info, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_dashboards_read_moves()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        client.Call("config resetstat");
        client.Call("set a 1 px 1");
        client.Call("set b 1");
        Waiting(() => cluster.Local!.Expire() == 1);
        Script.Run(client, "get a -> nil\nget b -> \"1\"\nmget a b b -> [nil, \"1\", \"1\"]\nincr c x -> "
            + "-ERR wrong number of arguments for 'incr' command\nset x y -> +OK\n"
            + "incr x -> -ERR value is not an integer or out of range");
        var stats = client.Call("info stats");
        string[] lines = ["expired_keys:1", "keyspace_hits:3", "keyspace_misses:2", "total_error_replies:2"];
        foreach (var line in lines)
            Assert.Contains(line + "\r\n", stats, StringComparison.Ordinal);
        Assert.DoesNotContain("total_net_input_bytes:0\r\n", stats, StringComparison.Ordinal);
        Assert.Contains("errorstat_ERR:count=2\r\n", client.Call("info errorstats"), StringComparison.Ordinal);
        var calls = client.Call("info commandstats");
        const string times = @"usec=\d+,usec_per_call=[\d.]+";
        Assert.Matches($@"cmdstat_incr:calls=1,{times},rejected_calls=1,failed_calls=1\r\n", calls);
        Assert.Matches($@"cmdstat_get:calls=2,{times},rejected_calls=0,failed_calls=0\r\n", calls);
        // Of the last whole second, while the client does not pause.
        Waiting(() => client.Call("info stats").Contains("instantaneous_ops_per_sec:0\r\n") == false);
    }

    private static void Waiting(Func<bool> until) =>
        Assert.True(SpinWait.SpinUntil(until, TimeSpan.FromSeconds(20)), "did not come in 20 s");

    /// <summary>Each shard has its copies on the first three nodes.</summary>
    private static ShardMap MapOf(int nodes, int[] leaders)
    {
        var entries = Enumerable.Range(1, nodes).Select(number => new NodeEntry(
            number, $"n{number}", $"{number:x40}", "127.0.0.1", 7000 + number, 7100 + number, 8000 + number, "z1", 1));
        var slots = ShardMap.SlotCount / leaders.Length;
        var shards = leaders.Select((leader, place) => new ShardEntry(
            place + 1, place * slots, ((place + 1) * slots) - 1, Copies(1, 2, 3), leader, 1));
        return new ShardMap(9, "test", [.. entries], [.. shards]);
    }

    private static ImmutableArray<ReplicaEntry> Copies(params int[] nodes) =>
        [.. nodes.Select(node => new ReplicaEntry((ulong)node, node, true, 0))];
}
