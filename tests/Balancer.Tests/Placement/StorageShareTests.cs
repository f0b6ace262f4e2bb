using Xunit;

namespace ShardStore.Balancer.Tests.Placement;

/// <summary>Six nodes with 60 shards of 1 GB.</summary>
public class StorageShareTests
{
    private readonly PlacedCluster _cluster = new PlacedCluster("aaaaaa", 60, PlacedCluster.InTurns(6))
        .Shards(shard => shard with { SizeBytes = 1_000_000_000 });

    [Theory]
    [InlineData(60e9, 48, 54)]
    [InlineData(1000e9, 30, 30)]
    public void A_disk_of_twice_the_size_gets_twice_the_data_unless_all_are_almost_empty(double bytes, int min, int max)
    {
        Nodes(node => node with { Capacity = new() { DiskBytes = node.Id.Value == 1 ? 2 * bytes : bytes } }).Settle();

        Assert.InRange(_cluster.Held[0], min, max);
        Assert.All(_cluster.Led, led => Assert.InRange(led, 9, 11));
        Assert.False(PlacementHealth.Of(_cluster.Snapshot).Replicas.IsBeyondTolerance);
    }

    [Fact]
    public void A_full_cache_is_no_overload_and_is_evened_out_by_its_evictions()
    {
        Nodes(node => node with { CacheBytes = 30e9 }).Shards(shard => shard with { EvictedBytesPerSecond = 1e6 });
        Assert.Empty(_cluster.Settle());
        Assert.Empty(_cluster.Decide().Advice);

        _cluster.Shards(shard => shard with { EvictedBytesPerSecond = shard.Id.Value % 6 == 1 ? 5e6 : 1e6 });
        Assert.Equal(1.4, FastestEviction(), 1e-6);
        var moves = _cluster.Settle();

        Assert.InRange(FastestEviction(), 1, 1.25);
        Assert.StartsWith("Evictions are uneven", moves[0].Explanation);
    }

    [Fact]
    public void Maxmemory_that_is_short_everywhere_moves_nothing_and_asks_for_capacity()
    {
        var decision = Nodes(node => node with
        {
            Used = node.Used with { MaxMemoryBytes = 30e9 },
            Capacity = new() { MaxMemoryBytes = 32e9 },
        }).Decide();

        Assert.Empty(decision.Recommendations);
        Assert.Equal(6, decision.Advice.Length);
        Assert.All(decision.Advice, advice => Assert.Contains("more maxmemory", advice.Text));
    }

    /// <summary>As a multiple of the mean of the nodes.</summary>
    private double FastestEviction()
    {
        var rates = _cluster.Snapshot.Nodes.Select(node => _cluster.Snapshot.Shards
            .Where(shard => PlacedCluster.Holds(shard, node.Id)).Sum(shard => shard.EvictedBytesPerSecond)).ToArray();
        return rates.Max() / rates.Average();
    }

    private PlacedCluster Nodes(Func<NodeLoad, NodeLoad> change)
    {
        _cluster.Snapshot = _cluster.Snapshot with { Nodes = [.. _cluster.Snapshot.Nodes.Select(change)] };
        return _cluster;
    }
}
