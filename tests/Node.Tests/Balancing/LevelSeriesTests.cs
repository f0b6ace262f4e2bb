using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;
using ShardDemand = ShardStore.Node.Shards.Telemetry.ShardDemand;

namespace ShardStore.Node.Tests.Balancing;

/// <summary>A day has 60 steps of a minute. Shard 1 switches to writes of 4 kB in steps 10 to 19 of each day.</summary>
public sealed class LevelSeriesTests
{
    private const int Day = 60;
    private const long StepMs = 60_000;

    private readonly TestCluster _cluster = new();

    [Fact]
    public void A_history_without_sizes_forecasts_the_mix_at_once_and_the_size_when_it_is_known()
    {
        // Release 1.3.0 has recorded these five metrics of a shard.
        Record(3 * Day, size: null);

        var (writes, size) = (Shown("writeShare"), Shown("sizeBytes"));

        Assert.Equal(("daily", "present"), (writes.Method, size.Method));
        Assert.Equal([10, 19], [writes.Median.ToList().IndexOf(1), writes.Median.ToList().LastIndexOf(1)]);
        Assert.Equal(4000, Shown("writtenBytesPerRequest").Median[15], 20.0);
        Record(Day / 2, step => 1e6 * step);
        Assert.Equal(1e7, Shown("sizeBytes").Median[10] - Shown("sizeBytes").Median[0], 1e5);
    }

    [Fact]
    public void A_child_inherits_the_mix_and_its_share_of_the_bytes()
    {
        Record(3 * Day, step => 1e6 * step);
        var (loads, levels) = (_cluster.Loads, new LevelSeries(_cluster.Loads));
        loads.Origins = loads.Origins.Add(9, new(9, [1], _cluster.WallMs) { LoadShares = [0.9f], BytesShare = 0.25 });
        var child = new ShardLoad { Id = new(9), Replicas = [], Leader = NodeId.None };

        levels.Update(new DemandSeries(loads, Day).Read([9]));

        var inherited = levels.Complete(new() { Nodes = [], Shards = [child] }, _cluster.ViewOf(1), [], _cluster.WallMs)
            .Shards[0].Levels;
        Assert.Equal(0.25e6 / 60, inherited.Trend, 50.0);
        Assert.Equal(1, inherited.MixIn(15 * 60, default).WriteShare);
    }

    [Fact]
    public void A_profile_adds_its_growth_to_the_shard_of_its_tag()
    {
        var policy = PolicyDocument.Parse("""{"format":1,"profiles":[{"tag":"a","dataGrowthPercentPerDay":50}]}""");
        ShardLoad[] shards = [.. Enumerable.Range(7, 2).Select(id =>
            new ShardLoad { Id = new(id), Replicas = [], Leader = NodeId.None, SizeBytes = 86_400_000 })];

        var snapshot = new LevelSeries(_cluster.Loads).Complete(
            new() { Nodes = [], Shards = [.. shards], Policy = policy }, _cluster.ViewOf(1), [], _cluster.WallMs);

        Assert.Equal([0, 500], snapshot.Shards.Select(shard => shard.DeclaredGrowthBytesPerSecond));
    }

    [Fact]
    public void The_profile_of_a_tenant_still_applies_after_a_split()
    {
        UsageProfile profile = new() { Tenant = "shop", DataGrowthPercentPerDay = 5 };
        var map = _cluster.ViewOf(1).Map;
        map = new(map.Epoch, map.ClusterId, map.Nodes, map.Shards) { Retired = map.Retired.Add(99, new(99, 0, 9)) };

        var resolved = ProfileShards.Resolve([profile], map);

        Assert.Equal("shop", Assert.Single(resolved).Tenant);
    }

    private LevelForecastView Shown(string metric)
    {
        _cluster.Decide();
        return ForecastViews.One(_cluster.Round!, 1)!.MixAndSize!.Single(view => view.Metric == metric);
    }

    /// <summary>Publishes steps as a controller does, from the start of a day on.</summary>
    private void Record(int steps, Func<int, double>? size)
    {
        var controller = new LoadRollups((int)(StepMs / 1000));
        _cluster.WallMs = (_cluster.WallMs + (Day * StepMs) - 1) / (Day * StepMs) * Day * StepMs;
        for (var step = 0; step < steps; step++)
        {
            controller.Add(
                step % Day is >= 10 and < 20
                    ? new ShardDemand(1, 0, 100) { BytesInPerSecond = 400_000 }
                    : new ShardDemand(1, 100, 0) { BytesOutPerSecond = 10_000 },
                _cluster.WallMs);
            if (size is not null)
                controller.Add(new(SeriesKind.Shard, 1, LoadMetric.StoredBytes), _cluster.WallMs, size(step));
            foreach (var batch in controller.TakeBatches(_cluster.WallMs += StepMs))
                _cluster.Apply(new AppendHistory(batch));
        }
    }
}
