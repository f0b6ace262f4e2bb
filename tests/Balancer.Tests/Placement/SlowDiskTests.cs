using Xunit;

namespace ShardStore.Balancer.Tests.Placement;

public class SlowDiskTests
{
    private readonly SlowDisks _disks = new();
    private long _nowMs;

    [Theory]
    [InlineData(new double[] { 1, 50, 1 }, new[] { 2 })]
    [InlineData(new double[] { 50, 1, 1, 80, 2 }, new[] { 1, 4 })]
    [InlineData(new double[] { 50, 50, 1 }, new int[0])]
    [InlineData(new double[] { 50, 1, 50, 1, 50 }, new int[0])]
    [InlineData(new double[] { 1, 50 }, new int[0])]
    [InlineData(new double[] { 0.1, 8, 0.1 }, new int[0])]
    [InlineData(new double[] { 15, 50, 15 }, new int[0])]
    public void Only_a_minority_that_is_slow_for_ten_seconds_is_marked(double[] syncsMs, int[] slow)
    {
        Assert.Empty(Pass(9, syncsMs));
        Assert.Equal(slow, Pass(1, syncsMs));
        Assert.Equal(slow, Pass(100, syncsMs));
    }

    [Theory]
    [InlineData(600, 0, true)]
    [InlineData(30, 100e6, false)]
    [InlineData(8, 0, false)]
    public void A_copy_a_checkpoint_or_a_stall_is_no_slow_disk(int seconds, double bytes, bool isCopy)
    {
        for (var round = 0; round < 3; round++)
        {
            Assert.Empty(Pass(200, [1, 1, 1]));
            Assert.Empty(Pass(seconds, [200, 1, 1], disk => disk with { BytesPerSecond = bytes, IsExcused = isCopy }));
        }
    }

    [Fact]
    public void A_node_that_always_writes_more_than_its_peers_may_sync_more_slowly()
    {
        Assert.Empty(Pass(100, [40, 1, 1], first => first with { BytesPerSecond = 20e6 }));
        Assert.Equal([1], Pass(12, [400, 1, 1], first => first with { BytesPerSecond = 20e6 }));
    }

    [Fact]
    public void A_disk_that_is_slow_again_soon_has_to_be_healthy_for_longer()
    {
        Assert.Equal([1], Pass(12, [50, 1, 1]));
        Assert.Equal([1], Pass(30, [1, 1, 1]));
        Assert.True(_disks.Found[0].IsRecovering);
        Assert.Empty(Pass(10, [1, 1, 1]));

        Assert.Equal([1], Pass(12, [50, 1, 1]));
        Assert.Equal([1], Pass(60, [1, 1, 1]));
        Assert.Empty(Pass(10, [1, 1, 1]));
    }

    [Fact]
    public void Leaders_leave_a_slow_disk_and_return_without_a_copy()
    {
        var cluster = new PlacedCluster("aaaa", 24, PlacedCluster.InTurns(4)).Node(2, Slow);

        var away = cluster.Settle();

        Assert.Equal([8, 0, 8, 8], cluster.Led);
        Assert.Equal(6, away.Count(row => row.Cause == MoveCause.SlowDisk));
        Assert.Contains("n2 has a slow disk", away[0].Explanation);
        Assert.False(PlacementHealth.Of(cluster.Snapshot).Leaders.IsBeyondTolerance);
        var back = cluster.Node(2, node => node with { HasSlowDisk = false }).Settle();
        Assert.Equal([6, 6, 6, 6], cluster.Led);
        Assert.All(away.Concat(back), row => Assert.Equal(MoveKind.LeaderTransfer, row.Kind));
    }

    [Fact]
    public void A_shard_with_a_slow_majority_keeps_its_leader()
    {
        var cluster = new PlacedCluster("aaaaa", 5, PlacedCluster.InTurns(5)).Node(1, Slow).Node(2, Slow);

        var row = Assert.Single(cluster.Settle(), row => row.Cause == MoveCause.SlowDisk);

        Assert.Equal((new ShardId(2), new NodeId(1)), (row.Shard, cluster.Snapshot.Shards[0].Leader));
    }

    [Fact]
    public void A_slow_disk_receives_replicas_from_a_repair_but_not_for_evenness()
    {
        var cluster = new PlacedCluster("aaaa", 12, PlacedCluster.InTurns(3)).Node(4, Slow);

        Assert.Empty(cluster.Settle());
        Assert.Contains(cluster.Decide().Rejections, count => count.Reason == RejectionReason.TargetDiskSlow);

        cluster.Silence(1, seconds: 1000).Settle();
        Assert.Equal([0, 12, 12, 12], cluster.Held);
    }

    private static NodeLoad Slow(NodeLoad node) => node with { HasSlowDisk = true };

    /// <summary>Returns the nodes that are slow afterward.</summary>
    private int[] Pass(int seconds, double[] syncsMs, Func<DiskSample, DiskSample>? ofFirst = null)
    {
        DiskSample[] samples = [.. syncsMs.Select((ms, i) => new DiskSample(new NodeId(i + 1), ms, 0, false))];
        samples[0] = ofFirst?.Invoke(samples[0]) ?? samples[0];
        for (var second = 0; second < seconds; second++)
            _disks.Observe(samples, _nowMs += 1000);
        return [.. _disks.Found.Select(disk => disk.Node.Value)];
    }
}
