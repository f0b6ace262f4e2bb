using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Node.Tests.Balancing;

public class StorageWatchTests
{
    private readonly TestCluster _cluster = new();

    [Theory]
    [InlineData(false, 1e9, 0)]
    [InlineData(true, 0, 1e9)]
    public void Maxmemory_is_a_capacity_unless_the_node_evicts(bool evicts, double capacity, double cache)
    {
        Pass(3, used => used with { Storage = new StorageUse(1e9f, evicts, 500) { CountedBytes = 9e8f } });
        _cluster.Decide();

        var node = _cluster.Round!.Snapshot.Nodes[0];
        Assert.Equal((capacity, cache), (node.Capacity.MaxMemoryBytes, node.CacheBytes));
        Assert.Equal((9e8, 500), (node.Used.MaxMemoryBytes, node.Capacity.DiskReadsPerSecond));
    }

    [Fact]
    public void A_slow_disk_reaches_the_planner_the_alerts_and_the_explanations()
    {
        Pass(10, SlowSecond);
        _cluster.Decide();

        var reading = new ClusterReading(_cluster.SourceOf(1), _cluster.ViewOf(1));
        const string text = "n2 has a slow disk: its log syncs take 50 ms, and those of the other nodes 1 ms.";
        Assert.Equal([false, true, false, false], _cluster.Round!.Snapshot.Nodes.Select(node => node.HasSlowDisk));
        Assert.StartsWith(text, Assert.Single(AlertRules.Of(reading, null), alert => alert.Kind == "slowDisk").Text);
        var led = reading.View.Map.Shards.First(shard => shard.LeaderNode == 2);
        Assert.Contains(text, new WhyShard(reading, _cluster.Round, led).Sentences());
    }

    [Fact]
    public void Slow_syncs_of_a_node_that_is_short_of_CPU_do_not_count()
    {
        Pass(30, used => SlowSecond(used) with { CpuShare = 1 });

        Assert.Empty(_cluster.Telemetry.SlowDisks);
    }

    [Fact]
    public void The_cold_cache_of_a_new_leader_does_not_count_for_a_minute()
    {
        var (watch, shard, nowMs) = (new StorageWatch(_cluster.Telemetry), _cluster.State.Shards[1], 200_000L);
        Assert.Equal(10, ReadsAfter(20, missed: 10));

        _cluster.Apply(new ReportLeaders([new LeaderReport(1, shard.Replicas[1].Node, 4)]));

        Assert.Equal(10, ReadsAfter(59, missed: 100));
        Assert.Equal(100, ReadsAfter(100, missed: 100), 0.1);

        double ReadsAfter(int seconds, float missed)
        {
            for (var second = 0; second < seconds; second++)
            {
                nowMs += 1000;
                _cluster.Telemetry.AcceptOwn(new(1, 1), [new(1, 100, 0) { DiskReadsPerSecond = missed }], nowMs);
                watch.Observe(_cluster.ViewOf(1), nowMs);
            }
            var load = new ShardLoad { Id = new(1), Replicas = [], Leader = NodeId.None, Demand = new(100, 0, 0) };
            return watch.Complete(load).DiskReadsPerSecond;
        }
    }

    private static NodeUtilization SlowSecond(NodeUtilization used) =>
        used with { Storage = new StorageUse { SyncMicrosMean = used.Node == 2 ? 50_000u : 1_000 } };

    private void Pass(int seconds, Func<NodeUtilization, NodeUtilization> change)
    {
        for (var second = 0; second < seconds; second++)
            _cluster.PassSecond(Enumerable.Range(1, TestCluster.Nodes).Select(node => change(new(node, 0))));
    }
}
