using Xunit;

namespace ShardStore.Balancer.Tests;

/// <summary>The planner pays for its own work, and does not act on differences within the errors of its estimates.
/// </summary>
public class DoubtTests
{
    [Theory]
    [InlineData(null, null, true)]
    [InlineData(0.78, 0.76, false)]
    [InlineData(0.95, 0.6, true)]
    public void A_moment_in_which_two_even_nodes_differ_moves_nothing(double? source, double? target, bool moves)
    {
        var cluster = Reactive(0.95, 0.6)
            .ChangeNode(1, node => node with { UsualCpu = source })
            .ChangeNode(2, node => node with { UsualCpu = target });

        Assert.Equal(moves, cluster.Decide().Recommendations.Length > 0);
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(0.08, false)]
    public void A_gain_within_the_noise_of_two_full_nodes_moves_nothing(double noiseCores, bool moves)
    {
        var cluster = Reactive(0.98, 0.64);
        for (var node = 1; node <= 2; node++)
            cluster.ChangeNode(node, load => load with { NoiseCores = noiseCores });

        Assert.Equal(moves, cluster.Decide().Recommendations.Length > 0);
    }

    [Theory]
    [InlineData(0.002, false)]
    [InlineData(0.02, false)]
    [InlineData(0.08, true)]
    public void A_copy_off_a_busy_node_must_clearly_lower_its_cpu_although_it_frees_disk_space(double cores, bool moves)
    {
        var policy = BalancingPolicy.Default with { Mode = BalancerMode.Reactive, PinnedShards = [1] };
        var cluster = new TestCluster { Policy = policy }.AddNodes(2).AddShard(0.95 - cores, [1]).AddShard(cores, [1]);
        for (var node = 1; node <= 2; node++)
        {
            cluster.ChangeNode(node, load => load with
            {
                NoiseCores = 0.03,
                Capacity = new ResourceAmounts(0, 0, DiskBytes: 1e9, 0),
                Used = new ResourceAmounts(0, 0, DiskBytes: 1e8, 0),
            });
        }

        Assert.Equal(moves, cluster.Decide().Recommendations.Length > 0);
    }

    [Theory]
    [InlineData(0.001, true)]
    [InlineData(0.1, false)]
    public void A_small_shard_does_not_move_for_a_gain_within_the_error_of_the_forecast(double sigma, bool moves)
    {
        var cluster = new TestCluster { Policy = BalancingPolicy.Default with { PinnedShards = [1] } }.AddNodes(2)
            .AddShard(0.88, [1, 2], TestCluster.Flat(0.88, sigma)).AddShard(0.02, [1, 2], TestCluster.Flat(0.02))
            .ChangeNode(1, node => node with { NoiseCores = 0.005 });

        Assert.Equal(moves, cluster.Decide().Recommendations.Length > 0);
    }

    [Theory]
    [InlineData(0.3, 100e6)]
    [InlineData(0.65, 40e6)]
    [InlineData(1.2, 20e6)]
    public void A_copy_is_as_fast_as_the_spare_cpu_of_the_leader_that_sends_it(double leader, double bytesPerSecond)
    {
        var snapshot = new TestCluster().AddNodes(3).AddShard(leader, [1, 2]).Snapshot();
        var round = new Round(snapshot, TestCluster.NowMs, seed: 1, PredictiveParts.All, isExplained: false);

        var cost = TransferCosts.Of(round, new MoveCandidate(Shard: 0, From: 1, To: 2, MoveKind.ReplicaMove));

        Assert.Equal(bytesPerSecond, cost.BytesPerSecond, tolerance: 1e3);
    }

    [Theory]
    [InlineData(0.5, true)]
    [InlineData(0.9, false)]
    public void Replicas_are_not_evened_out_while_their_leader_is_short_of_cpu(double leader, bool moves)
    {
        var cluster = new TestCluster { Policy = BalancingPolicy.Default with { PinnedShards = [1] } }.AddNodes(3)
            .AddShard(leader, [1]);
        for (var shard = 0; shard < 8; shard++)
            cluster.AddShard(0, [1, 2]);

        var decision = Planner.Decide(cluster.Snapshot() with { MaintainsPlacement = true }, TestCluster.NowMs, 1);

        Assert.Equal(moves, decision.Recommendations.Any(row => row.Cause.IsForEvenness()));
    }

    [Theory]
    [InlineData(1.2, false)]
    [InlineData(30, true)]
    public void A_peak_that_would_just_fit_is_spread_if_its_cost_is_known_only_from_a_light_load(
        double factor, bool moves)
    {
        var cores = 0.35 / factor;
        var sale = AnnouncedUsage.Multiply(TestCluster.Flat(cores, 0.01 * cores), [30], at => at < 30 ? 1 : factor);
        var cluster = new TestCluster().AddNodes(2).AddShard(cores, [1, 2], sale).AddShard(cores, [1, 2], sale);

        var rows = cluster.Decide().Recommendations;

        Assert.Equal(moves ? [MoveKind.LeaderTransfer] : [], rows.Select(row => row.Kind));
    }

    [Fact]
    public void A_round_can_be_paused_between_its_searches_without_changing_its_result()
    {
        var (cluster, pauses) = (Reactive(1.2, 0.1), 0);

        var paused = Planner.Decide(cluster.Snapshot(), TestCluster.NowMs, seed: 1, pause: () => pauses++);

        Assert.NotEmpty(paused.Recommendations);
        Assert.Equivalent(cluster.Decide().Recommendations, paused.Recommendations, strict: true);
        Assert.True(pauses > 2 * paused.Recommendations.Length);
    }

    /// <summary>The first node leads five equal shards, of which the second could take one.</summary>
    private static TestCluster Reactive(double first, double second)
    {
        var cluster = new TestCluster { Policy = BalancingPolicy.Default with { Mode = BalancerMode.Reactive } }
            .AddNodes(2).AddShard(second, [2]);
        for (var shard = 0; shard < 5; shard++)
            cluster.AddShard(first / 5, [1, 2]);
        return cluster;
    }
}
