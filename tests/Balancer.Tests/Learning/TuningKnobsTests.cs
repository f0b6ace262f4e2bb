using ShardStore.Tests;
using Xunit;

namespace ShardStore.Balancer.Tests.Learning;

[Trait("Category", Categories.Slow)]
public class TuningKnobsTests
{
    [Fact]
    public void Settings_apply_only_in_live_mode_and_within_the_policys_bounds()
    {
        var extreme = new TuningKnobs(0.1, 1000, 0);
        Assert.Equal(BalancingPolicy.Default, extreme.Apply(BalancingPolicy.Default));
        Assert.Equal(new TuningKnobs(0.4, 10, 1), extreme.Apply(AgentBench.Live).Tuning);
        var belowMinimum = AgentBench.Live with { Triggers = new TriggerRules { Threshold = 0.3 } };
        Assert.Equal(0.3, extreme.Apply(belowMinimum).CpuThreshold);
    }

    [Fact]
    public void No_setting_changes_a_field_of_the_policy_or_breaks_a_hard_rule()
    {
        for (var seed = 0; seed < 100; seed++)
        {
            var snapshot = RuledCluster.Draw(seed, BalancerMode.Predictive);
            var live = snapshot.Policy with { Learning = LearningMode.Live };
            foreach (var setting in (TuningKnobs[])[new(0.4), new(0.6, 10, 1), new(null, 1, 10)])
            {
                var tuned = setting.Apply(live);
                Assert.Equal(PolicyDocument.Write(live), PolicyDocument.Write(tuned));
                var decision = Planner.Decide(snapshot with { Policy = tuned }, TestCluster.NowMs, 1);
                Assert.Empty(RuleChecks.Broken(snapshot, decision.Recommendations));
            }
        }
    }

    [Fact]
    public void A_lower_threshold_relieves_a_node_sooner_and_a_higher_price_later()
    {
        Assert.True(ActsFrom(new TuningKnobs(0.7)) < ActsFrom(TuningKnobs.Neutral));
        Assert.True(ActsFrom(new TuningKnobs(TransferPrice: 10)) > ActsFrom(TuningKnobs.Neutral));

        static double ActsFrom(TuningKnobs knobs) => Enumerable.Range(40, 50).Select(i => i / 200.0).First(half =>
            new TestCluster { Policy = knobs.Apply(AgentBench.Live) }.AddNodes(3)
                .AddShard(half, [1, 2, 3], TestCluster.Flat(half, 0.05))
                .AddShard(half, [1, 2, 3], TestCluster.Flat(half, 0.05))
                .Decide().Recommendations.Any(row => row.ExecuteAtMs == TestCluster.NowMs));
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(4, false)]
    public void Costly_transfers_lengthen_the_cooldown(double price, bool moves)
    {
        var cluster = new TestCluster { Policy = new TuningKnobs(TransferPrice: price).Apply(AgentBench.Live) }
            .AddNodes(3).AddShard(0.5, [1, 2, 3], TestCluster.Flat(0.5))
            .AddShard(0.5, [1, 2, 3], TestCluster.Flat(0.5));
        cluster.Recent.AddRange(Enumerable.Range(1, 2).Select(shard =>
            new FinishedMove(new(shard), new(2), new(1), MoveKind.LeaderTransfer, TestCluster.NowMs - 180_000)));
        Assert.Equal(moves, !cluster.Decide().Recommendations.IsEmpty);
    }
}
