using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Tests.Balancing;

public class InheritedLoadTests
{
    private const long SeasonMs = 24_000;

    [Fact]
    public void A_child_has_its_share_of_each_hour_until_it_has_load_of_its_own()
    {
        var origin = new ShardOrigin(3, [1], CreatedMs: 13_500)
        {
            LoadShares = [.. Enumerable.Range(0, SlotHistory.Hours).Select(hour => hour < 12 ? 0.25f : 0.5f)],
        };
        LoadSeries[] parents = [new(1, 10_000, [100, 200, 300, 400, 999])];

        var series = InheritedLoad.Of(new LoadSeries(1, 15_000, [7, 8]), parents, origin, SeasonMs);

        Assert.Equal(10_000, series.StartUnixMs);
        Assert.Equal([25, 50, 150, 200, float.NaN, 7, 8], series.Values);
    }

    [Fact]
    public void A_merged_shard_has_the_sum_of_its_parents()
    {
        LoadSeries[] parents = [new(1, 0, [1, 2]), new(1, 0, [10, 20])];

        var series = InheritedLoad.Of(LoadSeries.Empty(1), parents, new ShardOrigin(3, [1, 2], 1_500), SeasonMs);

        Assert.Equal([11, 22], series.Values);
    }
}
