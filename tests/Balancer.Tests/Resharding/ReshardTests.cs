using System.Collections.Immutable;
using ShardStore.Balancer.Simulation;
using ShardStore.Balancer.Tests.Simulation;
using Xunit;

namespace ShardStore.Balancer.Tests;

public class ReshardTests
{
    private const long NowMs = TestCluster.NowMs;

    private static readonly BalancingPolicy s_automatic = new() { Splits = SplitMode.Automatic };
    private static readonly ShardLayout s_even = new(100, 199) { Root = 1 };
    private static readonly ShardLayout s_hot = s_even with { SlotLoads = Slots(slot => slot == 30 ? 9000f : 1f) };

    [Fact]
    public void A_cut_separates_a_customer_whose_peak_is_at_another_time()
    {
        var now = s_even with { SlotLoads = Slots(slot => slot is 10 ? 100f : slot is 20 or 30 ? 5 : 0) };
        var peaks = Slots(slot => slot is 10 ? 100f : slot is 20 or 30 ? 400 : 0);

        Assert.Equal(
            [0, 1, 2],
            ((int[])[110, 120, 130]).Select(slot =>
                SlotCuts.Choose(now with { SlotPeaks = peaks }, 3).Count(cut => cut <= slot)));
    }

    [Fact]
    public void Cuts_divide_the_load_isolate_a_hot_slot_and_avoid_crossed_boundaries()
    {
        Assert.Equal<int>([125, 150, 175], SlotCuts.Choose(s_even, 4).ToArray());
        Assert.Equal<int>([130, 131], SlotCuts.Choose(s_hot, 3).ToArray());
        Assert.Equal<int>([107], SlotCuts.Choose(s_even with { CrossedCuts = Slots(slot => slot != 7) }, 4).ToArray());
        Assert.Empty(SlotCuts.Choose(new ShardLayout(5, 5), 2));
    }

    [Fact]
    public void A_split_is_listed_early_and_is_due_well_before_the_peak()
    {
        var far = Cluster(0.2, s_even, TestCluster.Curve(step => step > 10 ? 1.5 : 0.2, 0.02)).Decide();
        Assert.True(Assert.Single(far.Reshards).StartMs > NowMs);
        var near = Cluster(0.2, s_even, TestCluster.Curve(step => step > 3 ? 1.5 : 0.2, 0.02));
        var split = Assert.Single(near.Decide().Reshards);
        Assert.Equal((ReshardCause.Overload, NowMs), (split.Cause, split.StartMs));
        near.Policy = s_automatic with { Mode = BalancerMode.Reactive };
        Assert.Empty(near.Decide().Reshards);
    }

    [Fact]
    public void A_shard_that_is_about_to_outgrow_a_node_is_cut_in_four()
    {
        var rising = TestCluster.Curve(step => 0.2 + (0.065 * step), 0.02);
        Assert.Equal(3, Assert.Single(Cluster(0.2, s_even, rising).Decide().Reshards).Cuts.Length);
    }

    [Fact]
    public void With_steps_of_seconds_a_split_is_due_in_time()
    {
        var peak = TestCluster.Curve(step => step > 15 ? 1.5 : 0.2, 0.02, steps: 30) with { StepSeconds = 2 };
        var cluster = Cluster(0.2, s_even, peak);
        cluster.Policy = s_automatic with { Triggers = new TriggerRules { HorizonMinutes = 1 } };
        var decision = Planner.Decide(cluster.Snapshot() with { DecisionSeconds = 1 }, NowMs, 1);
        Assert.InRange(Assert.Single(decision.Reshards).StartMs, NowMs, NowMs + 5000);
    }

    [Fact]
    public void An_overloaded_shard_is_split_unless_a_rule_forbids_it()
    {
        var snapshot = Cluster(1.5, s_even).Snapshot();
        Assert.Single(Reshards(snapshot with { Policy = s_automatic with { Mode = BalancerMode.Reactive } }));
        Assert.Empty(Reshards(snapshot with { Policy = BalancingPolicy.Default }));
        Assert.Empty(Reshards(snapshot with { Policy = s_automatic with { PinnedShards = [1] } }));
        Assert.Empty(Reshards(snapshot with { VetoedShards = [new ShardId(1)] }));
        Assert.Empty(Reshards(snapshot with { Resharding = [new ShardId(2)] }));
        Assert.Empty(
            Cluster(1.5, s_even).ChangeNode(3, node => node with { State = NodeState.Down }).Decide().Reshards);
    }

    [Fact]
    public void A_large_shard_is_split_unless_the_last_cut_left_its_data_together()
    {
        var cluster = Cluster(0.01, s_even).ChangeShard(1, shard => shard with { SizeBytes = 17_000_000_000 });
        Assert.Equal(ReshardCause.Size, Assert.Single(cluster.Decide().Reshards).Cause);
        cluster.ChangeShard(1, shard => shard with { Layout = s_even with { BytesShare = 0.95 } });
        Assert.Empty(cluster.Decide().Reshards);
    }

    [Fact]
    public void Cold_neighbors_are_merged_after_a_week()
    {
        Assert.Equal(ReshardKind.Merge, Assert.Single(Pair(age: 8, peakOps: 100)).Kind);
        Assert.Empty(Pair(age: 6, peakOps: 100));
        Assert.Empty(Pair(age: 8, peakOps: 3000));

        static ImmutableArray<ReshardProposal> Pair(double age, double peakOps)
        {
            var first = s_even with { AgeSeasons = age, PeakOpsPerSecond = peakOps };
            return Cluster(0.01, first)
                .ChangeShard(2, shard => shard with { Layout = first with { FirstSlot = 200, LastSlot = 299 } })
                .Decide().Reshards;
        }
    }

    [Fact]
    public void Reads_of_a_hot_slot_are_spread_until_they_fit_again()
    {
        var decision = Cluster(1.2, s_hot).Decide();
        Assert.Empty(decision.Reshards);
        Assert.True(Assert.Single(decision.ReadSpreads).IsOn);
        var spread = s_hot with { SpreadSeconds = 1000 };
        Assert.Empty(Cluster(0.4, spread).Decide().ReadSpreads);
        Assert.False(Assert.Single(Cluster(0.1, spread).Decide().ReadSpreads).IsOn);
        Assert.Empty(Cluster(0.1, spread with { SpreadSeconds = 30 }).Decide().ReadSpreads);
    }

    [Fact]
    public void A_write_hot_slot_is_named_and_not_spread()
    {
        var decision = Cluster(1.2, s_hot)
            .ChangeShard(1, shard => shard with { Demand = new ShardDemand(0, 12_000, 1e6) }).Decide();
        Assert.Empty(decision.ReadSpreads);
        Assert.Contains(decision.Advice, advice => advice.Text.StartsWith("Slot 130 ", StringComparison.Ordinal));
    }

    [Fact]
    public void One_busy_shard_spreads_over_five_nodes()
    {
        var rules = new ClusterRules { Nodes = 5, Load = 0.4 };
        var made = SimulationCase.OfTrace(SimulationRuns.Flat(1000), rules, s_automatic, [1]);
        var run = new SimulationRun(made.Demand, made.Clusters, [SimulatedStrategy.Predictive]);
        var score = SimulationRuns.Run(run)[0].Score;
        var leaders = Enumerable.Range(0, 1 + score.Splits + score.ShardsAdded)
            .Select(run.Lanes.Single().Placement.Leader).Where(node => node != SimulatedPlacement.NoNode)
            .CountBy(node => node).Select(count => count.Value).ToList();
        Assert.Equal(5, leaders.Count);
        Assert.InRange(leaders.Sum(), 10, 24);
    }

    private static ImmutableArray<T> Slots<T>(Func<int, T> of) => [.. Enumerable.Range(0, 100).Select(of)];

    private static ImmutableArray<ReshardProposal> Reshards(ClusterSnapshot snapshot) =>
        Planner.Decide(snapshot, NowMs, 1).Reshards;

    /// <summary>Three nodes with enough small shards that the first one is not split for growth.</summary>
    private static TestCluster Cluster(double cores, ShardLayout layout, QuantileForecast? forecast = null)
    {
        var cluster = new TestCluster { Policy = s_automatic }.AddNodes(3).AddShard(cores, [1, 2, 3], forecast);
        for (var i = 0; i < 15; i++)
            cluster.AddShard(0.002, [1 + (i % 3), 1 + ((i + 1) % 3), 1 + ((i + 2) % 3)], TestCluster.Flat(0.002));
        return cluster.ChangeShard(1, shard => shard with { Layout = layout });
    }
}
