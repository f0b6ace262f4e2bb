using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Node.Tests.Balancing;

/// <summary>Node 1 has a disk of 1 TB that is half full, 8 GB of memory, and a budget of 2 GB for its stores.</summary>
public class ResourceWatchTests
{
    private static readonly NodeLimits s_limits = new(1_000_000_000_000, 3_000_000_000, 2_000_000_000, 5e7, 1e8);

    [Fact]
    public void A_node_has_of_its_disk_what_it_stores_and_what_is_free_beyond_its_reserve()
    {
        var load = Watch(_ => 1_000_000_000);

        Assert.Equal((1e9, 498e9, 8e9), (load.Used.DiskBytes, load.Capacity.DiskBytes, load.Capacity.MemoryBytes));
    }

    [Fact]
    public void A_checkpoint_is_no_rate_and_one_large_write_no_growth()
    {
        var load = Watch(second => second < 80 ? 0 : 1_000_000_000);

        Assert.Equal((1e6, 0), (load.Used.DiskWriteBytesPerSecond, load.Growth.DiskBytes));
    }

    [Fact]
    public void What_keeps_growing_fills_the_disk_and_not_memory_that_stores_may_not_take()
    {
        var growth = Watch(second => second * 1_000_000L).Growth;

        Assert.Equal((1e6, 0), (growth.DiskBytes, growth.MemoryBytes));
    }

    [Fact]
    public void Growth_is_known_a_minute_after_a_new_node_has_heard_of_the_shard() =>
        Assert.Equal(1e6, Watch(second => second * 1_000_000L, seconds: 61).Growth.DiskBytes);

    [Theory]
    [InlineData(0.5)]
    [InlineData(2)]
    public void Free_space_counts_as_the_live_data_that_fits_into_it(double diskPerStoredByte)
    {
        var load = Watch(_ => 200_000_000_000, diskPerStoredByte: diskPerStoredByte);

        var free = (load.Capacity.DiskBytes - load.Used.DiskBytes) * diskPerStoredByte;
        Assert.Equal(497e9, free, tolerance: 5e9);
    }

    private static NodeLoad Watch(Func<int, long> shardBytes, int seconds = 100, double diskPerStoredByte = 0)
    {
        var cluster = new TestCluster();
        var watch = new ResourceWatch(cluster.Telemetry);
        watch.Observe(cluster.ViewOf(1), cluster.MonotonicMicros / 1000);
        for (var second = 1; second <= seconds; second++)
        {
            var nowMs = (cluster.MonotonicMicros / 1000) + (second * 1000);
            var used = new NodeUtilization(1, (uint)(nowMs / 1000))
            {
                StoredBytes = shardBytes(second),
                DiskBytes = (float)(diskPerStoredByte * shardBytes(second)),
                DiskShare = 0.5f,
                MemoryBytes = 1_000_000_000,
                MemoryShare = 0.125f,
                DiskWriteBytesPerSecond = second > 98 ? 2e8f : 1e6f,
            };
            cluster.Telemetry.Accept(
                new UtilizationBlock(used, 0, [new(1, 0, 10) { SizeBytes = shardBytes(second) }]), direct: true, nowMs);
            watch.Observe(cluster.ViewOf(1), nowMs);
        }
        return watch.Complete(new NodeLoad { Id = new NodeId(1), CapacityCores = 2 }, s_limits, fillMax: 0.85);
    }
}
