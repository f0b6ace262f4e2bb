using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Tests.Admin;

public sealed class PlacementObstacleTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new();
    private AdminBench _bench = null!;

    public async ValueTask InitializeAsync()
    {
        foreach (var node in _cluster.State.Nodes.Values.ToArray())
        {
            var region = node.Number == 1 ? "us" : "eu";
            _cluster.Apply(new ReportNode(node with { Level = CommandLevel.Current, Zone = region, Region = region }));
        }
        _bench = await AdminBench.StartAsync(_cluster.SourceOf(2));
    }

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Fact]
    public async Task A_drain_without_room_says_so_until_there_is_room()
    {
        _cluster.Apply(new SetDraining(4, Draining: true));
        Fill(maxMemory: 8e6f);
        Assert.StartsWith("6 shards have no room on another node", await DrainProblemAsync());
        Assert.Contains("85% of a node's maxmemory", await AlertAsync("drainBlocked"));
        Fill(maxMemory: 10e6f);
        Assert.Null(await DrainProblemAsync());
        Assert.Null(await AlertAsync("drainBlocked"));
    }

    [Fact]
    public async Task Replicas_that_have_no_room_are_not_reported_as_being_added()
    {
        _cluster.Apply(new SetReplicaCount(4));
        Fill(maxMemory: 8e6f);
        var view = await _bench.GetAsync("/api/v1/replicas", AdminJson.Default.ReplicaCountView);
        Assert.StartsWith("8 shards have no room on another node", view.Problem);
        Assert.EndsWith(view.Problem, await AlertAsync("underReplicated"));
    }

    [Theory]
    [InlineData("""{"format":1,"pinnedShards":[1,2,3,4,5,6,7,8]}""", "pinnedShards")]
    [InlineData("""{"format":1,"topology":{"replicaRegions":["eu"]}}""", "topology.replicaRegions")]
    public async Task A_drain_names_the_rule_that_blocks_it(string policy, string rule)
    {
        _cluster.Apply(new SetPolicy(policy));
        _cluster.Apply(new SetDraining(4, Draining: true));
        Assert.Contains(rule, await DrainProblemAsync());
    }

    /// <summary>Each node holds six shards of 1 MB.</summary>
    private void Fill(float maxMemory)
    {
        _cluster.Pass(1);
        var nowMs = _cluster.MonotonicMicros / 1000;
        foreach (var led in _cluster.State.Shards.Values.GroupBy(shard => shard.LeaderNode))
        {
            var used = new NodeUtilization(led.Key, (uint)(nowMs / 1000))
            {
                Storage = new StorageUse(maxMemory, Evicts: false, DiskReadsMax: 0) { CountedBytes = 6e6f },
            };
            ShardDemand[] demands = [.. led.Select(shard => new ShardDemand(shard.Id, 0, 0) { SizeBytes = 1_000_000 })];
            _cluster.Telemetry.Accept(new UtilizationBlock(used, 0, demands), direct: true, nowMs);
        }
    }

    private async Task<string?> DrainProblemAsync() =>
        (await _bench.GetAsync("/api/v1/nodes/n4", AdminJson.Default.NodeView)).DrainProblem;

    private async Task<string?> AlertAsync(string kind) =>
        (await _bench.GetAsync("/api/v1/alerts", AdminJson.Default.IReadOnlyListAlertView))
            .SingleOrDefault(alert => alert.Kind == kind)?.Text;
}
