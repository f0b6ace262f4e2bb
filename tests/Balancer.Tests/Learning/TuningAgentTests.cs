using ShardStore.Balancer.Learning;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Balancer.Tests.Learning;

[Trait("Category", Categories.Slow)]
public class TuningAgentTests
{
    private const int Day = 96;
    private readonly AgentBench _bench = new();

    [Theory]
    [InlineData(0.5)]
    [InlineData(0.7)]
    public void The_threshold_falls_in_small_steps_to_just_below_an_early_knee(double knee)
    {
        _bench.Chance = AgentBench.KneeAt(knee);
        var thresholds = _bench.Run(24);
        Assert.InRange(_bench.Agent.State.Belief.Knee()!.Value, knee - 0.021, knee + 0.021);
        Assert.InRange(thresholds[^1], knee - 0.06, knee);
        Assert.All(
            thresholds.Zip(thresholds.Prepend(0.8), (next, before) => next - before),
            step => Assert.InRange(step, -0.0501, 0.0201));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(0.05)]
    [InlineData(0.5)]
    [InlineData(1)]
    public void Slowness_that_does_not_depend_on_load_leaves_the_threshold_alone(double chance)
    {
        _bench.Chance = _ => chance;
        Assert.All(_bench.Run(Day), threshold => Assert.Equal(0.8, threshold));
    }

    [Fact]
    public void One_bad_interval_of_the_busiest_node_leaves_no_lasting_change()
    {
        _bench.Run(1);
        _bench.Chance = _ => 0.01;
        Assert.Equal(0.8, _bench.Run(8)[^1]);
    }

    [Fact]
    public void The_agent_finds_out_that_a_knee_has_gone_although_it_keeps_the_load_below_it()
    {
        _bench.Run(Day);
        _bench.Chance = _ => 0.01;
        Assert.Equal(0.8, _bench.Run(2 * Day)[^1]);
    }

    [Theory]
    [InlineData(0, 1, 0.8)]
    [InlineData(0.1, 1, 0.9)]
    [InlineData(0.1, 0.5, 0.8)]
    public void The_threshold_exceeds_the_policys_only_if_that_is_allowed_and_the_load_tests_it(
        double raise, double load, double expected)
    {
        _bench.Cluster.Policy = AgentBench.Live with { Agent = new AgentRules { ThresholdRaiseMax = raise } };
        (_bench.Chance, _bench.Peak) = (_ => 0, threshold => Math.Min(threshold, load));
        Assert.Equal(expected, _bench.Run(12).Max(), 6);
    }

    [Fact]
    public void The_threshold_stays_above_the_forecast_load_of_the_whole_cluster()
    {
        _bench.Cluster.AddShard(0.1, [2, 3, 4], TestCluster.Flat(4));
        Assert.Equal(0.8, _bench.Run(12)[^1]);
        Assert.NotNull(_bench.Agent.State.Belief.Knee());
    }

    [Fact]
    public void Each_workload_mix_keeps_its_own_knee()
    {
        _bench.Peak = _ => 0.7;
        var knee = KneeAfter(12);
        (_bench.WriteShare, _bench.Chance, _bench.Peak) = (0.9, AgentBench.KneeAt(0.45), _ => 0.55);
        Assert.InRange(KneeAfter(12), 0.43, 0.47);
        (_bench.WriteShare, _bench.Peak) = (0.1, _ => 0.3);
        Assert.Equal(knee, KneeAfter(1));

        double KneeAfter(int intervals)
        {
            _bench.Run(intervals);
            return _bench.Agent.State.Belief.Knee()!.Value;
        }
    }

    [Fact]
    public void The_price_of_a_transfer_follows_its_measured_effect()
    {
        (_bench.Chance, _bench.TransferSeconds) = (_ => 0, 3);
        _bench.Run(Day);
        Assert.InRange(_bench.Agent.State.Transfers.SecondsPerMove(), 5.5, 6.5);
        Assert.Equal(new TuningKnobs(TransferPrice: 7), _bench.Tuned.Tuning);
        _bench.TransferSeconds = 0;
        _bench.Run(2 * Day);
        Assert.Equal(TuningKnobs.Neutral, _bench.Tuned.Tuning);
    }

    [Fact]
    public void The_guard_suspends_an_agent_whose_moves_hurt_and_prevent_nothing()
    {
        _bench.Peak = _ => 0.7;
        _bench.Cluster.Policy = BalancingPolicy.Default;
        Assert.Equal(0.8, _bench.Run(12).Min());
        (_bench.Peak, _bench.TransferSeconds) = (_ => 0.3, 10);
        _bench.Cluster.Policy = AgentBench.Live with { Agent = new AgentRules { ThresholdMin = 0.7 } };
        Assert.Equal([0.7, 0.7, 0.7, 0.8], _bench.Run(4));
        Assert.Equal(KnobHand.OwnAfterFall, _bench.Agent.HandUnder(AgentBench.Live));
    }

    [Fact]
    public void A_drain_suspends_the_agent()
    {
        Assert.True(_bench.Run(8)[^1] < 0.8);
        _bench.Cluster.ChangeNode(3, node => node with { IsLeaving = true });
        Assert.Equal([0.8], _bench.Run(1));
    }

    [Fact]
    public void A_new_latency_target_discards_the_evidence()
    {
        _bench.Run(8);
        _bench.Cluster.Policy = AgentBench.Live with { Agent = new AgentRules { LatencyTargetMs = 50 } };
        _bench.Peak = _ => 0.3;
        Assert.Equal([0.8], _bench.Run(1));
    }
}
