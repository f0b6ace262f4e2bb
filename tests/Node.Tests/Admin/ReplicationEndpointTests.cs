using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Tests.Admin;

/// <summary>Each of the four nodes is a zone of its own, and holds six replicas of the eight shards.</summary>
public sealed class ReplicationEndpointTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new();
    private TestSource _source = null!;
    private AdminBench _bench = null!;

    public async ValueTask InitializeAsync()
    {
        foreach (var node in _cluster.State.Nodes.Values.ToArray())
            _cluster.Apply(new ReportNode(node with { Zone = $"z{node.Number}" }));
        _source = _cluster.SourceOf(1);
        _bench = await AdminBench.StartAsync(_source);
    }

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Fact]
    public async Task A_follower_that_is_only_a_moment_behind_is_in_sync()
    {
        var looks = new int[TestCluster.Shards + 1];
        _source.StatusOf = shard => StatusOf(shard, applied: 100 * (ulong)++looks[shard], lagOfN3: 5);

        var view = await GetAsync();

        Assert.All(view.Zones, zone => Assert.Equal(
            (2, 6, 6, 0), (zone.Leaders, zone.Replicas, zone.ReplicasInSync, zone.ShardsAtRisk)));
    }

    [Fact]
    public async Task The_shards_of_a_lagging_follower_depend_on_their_other_zones()
    {
        _source.StatusOf = shard => StatusOf(shard, applied: 100, lagOfN3: 40);

        var zones = (await GetAsync()).Zones;

        Assert.Equal((2, 4, 40), (zones[2].ReplicasInSync, zones[2].ReplicasBehind, zones[2].LagEntriesMax));
        Assert.Equal(0, zones[2].ShardsAtRisk);
        Assert.Equal(2 * 4, zones.Sum(zone => zone.ShardsAtRisk));
    }

    [Fact]
    public async Task The_replicas_of_a_dead_node_are_unreachable_and_its_shards_are_unknown()
    {
        _source.StatusOf = shard => StatusOf(shard, applied: 100, lagOfN3: 0);
        _cluster.Pass(60, heard: [1, 2, 3]);

        var view = await GetAsync();

        Assert.Equal(["n4"], view.Zones[3].NodesDown);
        Assert.Equal((0, 6, 2), (view.Zones[3].Leaders, view.Zones[3].ReplicasUnreachable, view.ShardsUnknown));
        Assert.Equal(2 * 6, view.Zones.Sum(zone => zone.ShardsAtRisk));
    }

    private Task<ReplicationView> GetAsync() =>
        _bench.GetAsync("/api/v1/replication", AdminJson.Default.ReplicationView);

    private ShardStatus StatusOf(int id, ulong applied, ulong lagOfN3)
    {
        var shard = _cluster.State.Shards[id];
        var peers = shard.Replicas.Where(replica => replica.Node != shard.LeaderNode)
            .Select(replica => new PeerStatus((ulong)replica.Node, applied - (replica.Node == 3 ? lagOfN3 : 0), true));
        return new ShardStatus((ulong)shard.LeaderNode, 1, applied, applied, [], [], [], [.. peers], 0, 0, 0, 0);
    }
}
