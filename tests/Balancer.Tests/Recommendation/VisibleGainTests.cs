using Xunit;

namespace ShardStore.Balancer.Tests;

/// <summary>An action whose gain cannot be seen is not taken.</summary>
public class VisibleGainTests
{
    [Fact]
    public void A_node_that_is_busy_with_its_own_start_does_not_hand_over_nearly_idle_shards()
    {
        var cluster = new TestCluster().AddNodes(3).ChangeNode(1, node => node with
        {
            Utilization = new ResourceFractions(0.82, 0, 0, 0),
            RecentCpu = [.. Enumerable.Repeat(0.82, 10)],
        });
        for (var shard = 0; shard < 16; shard++)
            cluster.AddShard(0.003, [1, 2, 3], TestCluster.Flat(0.003));

        var decision = cluster.Decide();

        Assert.Empty(decision.Recommendations);
        Assert.Contains(decision.Rejections, count => count.Reason == RejectionReason.NoGain);
    }

    [Fact]
    public void A_node_that_is_full_of_small_shards_is_still_relieved_and_each_row_shows_its_gain()
    {
        var cluster = new TestCluster().AddNodes(3);
        for (var shard = 0; shard < 280; shard++)
            cluster.AddShard(0.003, [1, 2, 3], TestCluster.Flat(0.003));

        var rows = cluster.Decide().Recommendations;

        Assert.NotEmpty(rows);
        Assert.All(rows, row => Assert.DoesNotMatch(@"from ([\d.]+) % to \1 %", row.Explanation));
        Assert.Contains(rows, row => row.Explanation.EndsWith("lowers its expected peak from 84.0 % to 83.7 %."));
    }

    [Theory]
    [InlineData(24, false)]
    [InlineData(30, true)]
    public void A_copy_that_gains_less_than_the_noise_waits_until_the_node_is_over_its_limit(int shards, bool copies)
    {
        var cluster = new TestCluster().AddNodes(2);
        for (var shard = 0; shard < shards; shard++)
            cluster.AddShard(0.032, [1], TestCluster.Flat(0.032));
        cluster.ChangeNode(1, node => node with { NoiseCores = 0.08 });

        var rows = cluster.Decide().Recommendations;

        Assert.Equal(copies, rows.Any(row => row.Kind == MoveKind.ReplicaMove && !row.Cause.IsForPlacement()));
    }

    [Theory]
    [InlineData(0.69, false)]
    [InlineData(0.55, true)]
    public void A_transfer_must_leave_its_target_emptier_than_the_source_was_by_more_than_the_noise(
        double targetCores, bool transfers)
    {
        var cluster = new TestCluster().AddNodes(2);
        foreach (var (cores, leader) in new[] { (0.82, 1), (targetCores, 2) })
        {
            for (var shard = 0; shard < 10; shard++)
                cluster.AddShard(cores / 10, [leader, 3 - leader], TestCluster.Flat(cores / 10));
            cluster.ChangeNode(leader, node => node with { NoiseCores = 0.04 });
        }

        Assert.Equal(transfers, cluster.Decide().Recommendations.Any(row => row.Cause.IsForLoad()));
    }

    [Fact]
    public void Two_nearly_full_nodes_do_not_swap_shards_of_nearly_the_same_load()
    {
        var cluster = new TestCluster().AddNodes(2);
        foreach (var (cores, leader) in new[] { (0.405, 1), (0.405, 1), (0.397, 2), (0.36, 2) })
            cluster.AddShard(cores, [leader, 3 - leader], TestCluster.Flat(cores));

        Assert.All(cluster.Decide().Recommendations, row => Assert.True(
            row.Gain.PeakBefore - row.Gain.PeakAfter >= 0.01, row.Explanation));
    }
}
