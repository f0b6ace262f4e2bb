using ShardStore.Node.Shards.Replication;
using ShardStore.Simulation.Nodes;
using Xunit;

namespace ShardStore.Simulation.Tests;

/// <summary>Requests for keys that are on disk. A read from disk takes 18 virtual milliseconds on average.</summary>
public sealed class ColdKeyTests
{
    private readonly CalmCluster _calm = new();
    private readonly List<string> _completed = [];
    private readonly ReplicaGroup _leader;

    public ColdKeyTests()
    {
        _leader = _calm.Leader!;
        foreach (var node in _calm.Cluster.Nodes)
            node.Stores!.IsOnDisk = node.Stores.IsPartlyOnDisk = () => false;
    }

    private SimulatedNode Node => _calm.NodeOf(_leader);

    private ShardConnection Connect() => new(Node, _completed.Add);

    [Fact]
    public void A_key_in_memory_does_not_wait_for_another_connections_key_on_disk()
    {
        Node.Stores!.ColdKeys.Add("{b}cold");
        Connect().Send("GET {b}cold");
        Connect().Send("GET {b}hot");
        _calm.WaitUntil(() => _completed.Count == 2);
        Assert.Equal(["GET {b}hot", "GET {b}cold"], _completed);
    }

    [Fact]
    public void A_pipeline_keeps_its_order_whichever_keys_are_on_disk()
    {
        Node.Stores!.ColdKeys.UnionWith(["{b}a", "b", "{b}c"]);
        var replies = Connect().Send(
            "MSET {b}a 1 {b}hot 1", "APPEND {b}hot 2", "RENAME {b}hot b", "GET b", "SET {b}c 3", "FLUSHALL",
            "EXISTS {b}a b {b}c");
        _calm.WaitUntil(() => _completed.Count == 7);
        Assert.Equal(["+OK", ":2", "+OK", "12", "+OK", "+OK", ":0"], replies);
    }

    [Fact]
    public void Writes_to_keys_on_disk_are_fetched_in_parallel_on_every_replica_and_share_entries()
    {
        string[] keys = [.. Enumerable.Range(0, 200).Select(key => $"{{b}}{key}")];
        var replicas = _calm.Cluster.Nodes.Where(node => node.Group(CalmCluster.Shard) is not null).ToArray();
        foreach (var node in replicas)
            node.Stores!.ColdKeys.UnionWith(keys);
        var (index, micros) = (_leader.Raft.LastIndex.Value, _calm.World.NowMicros);

        Connect().Send([.. keys.Select(key => $"APPEND {key} v")]);

        _calm.WaitUntil(() => replicas.All(node => node.Group(CalmCluster.Shard)!.Machine.Store.KeyCount == 200));
        Assert.InRange(_leader.Raft.LastIndex.Value - index, 1UL, 30UL);
        Assert.InRange(_calm.World.NowMicros - micros, 0, 1_000_000);
        Assert.All(replicas, node => Assert.Empty(node.Stores!.ColdKeys));
    }
}
