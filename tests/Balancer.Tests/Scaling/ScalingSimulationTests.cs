using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Scaling;
using ShardStore.Balancer.Simulation;
using Xunit;

namespace ShardStore.Balancer.Tests.Scaling;

public sealed class ScalingSimulationTests
{
    private static readonly BalancingPolicy s_policy =
        BalancingPolicy.Default with { Scaling = new() { MinNodes = 3, MaxNodes = 12 } };

    [Fact]
    public void On_a_daily_load_prediction_avoids_most_overloads_at_the_same_cost()
    {
        var random = new Random(1);

        var scores = Run(step => (step % 288 is > 100 and < 200 ? 10 : 3) * (1 + (0.1 * random.NextDouble())));

        var (fixedSize, reactive, predictive, oracle) = (scores[0], scores[1], scores[2], scores[3]);
        Assert.Equal(12 * 48, fixedSize.NodeHours);
        Assert.Equal((0.0, 0.0), (fixedSize.OverloadedMinutes, oracle.OverloadedMinutes));
        Assert.InRange(reactive.NodeHours / predictive.NodeHours, 1, 1.05);
        Assert.InRange(predictive.NodeHours / oracle.NodeHours, 0.99, 1.2);
        Assert.InRange(predictive.OverloadedMinutes / reactive.OverloadedMinutes, 0, 0.3);
        Assert.InRange(scores[4].NodeHours / predictive.NodeHours, 1, 1.1);
        Assert.InRange(predictive.OverloadedMinutes / scores[4].OverloadedMinutes, 0, 0.3);
    }

    [Fact]
    public void The_reactive_rule_gets_as_many_node_hours_also_if_the_load_is_mostly_zero()
    {
        var random = new Random(1);

        var scores = Run(_ => random.Next(8) == 0 ? 10 : 0);

        Assert.True(scores[2].NodeHours > 9 * 48);
        Assert.InRange(scores[1].NodeHours / scores[2].NodeHours, 1, 1.1);
    }

    /// <summary>The jump takes five minutes, and is noticed one minute later.</summary>
    [Fact]
    public void A_reactive_cluster_is_overloaded_for_the_lead_time_after_a_jump()
    {
        var score = Replay(step => step > 8 * 288 ? 12 : 3).Reactive(ScalingStrategy.Reactive, target: 0.7);

        Assert.InRange(score.OverloadedMinutes, 15, 21);
        Assert.Equal(9, score.NodesAdded);
    }

    /// <summary>Nine nodes leave one after another, and each drain lasts for eight whole minutes.</summary>
    [Theory]
    [InlineData(ScalingStrategy.Reactive, 5)]
    [InlineData(ScalingStrategy.Stabilized, 30)]
    public void A_node_is_paid_for_until_the_rule_has_waited_and_its_drain_has_ended(ScalingStrategy rule, int minutes)
    {
        var score = Replay(step => step > 8 * 288 ? 1 : 12).Reactive(rule, target: 0.7);

        var needed = (12 * 24) + (3 * 24);
        Assert.InRange((60 * (score.NodeHours - needed)) - (8 * 45) - (9 * minutes), 0, 9 * 5);
    }

    private static IReadOnlyList<ScalingScore> Run(Func<int, double> load) => ScalingSimulation
        .Run(TableOf(load), s_policy, leadSeconds: 900, new DemandForecaster([]), () => { })
        .Single(size => size.MaxNodes == 12).Results;

    private static ScalingReplay Replay(Func<int, double> load) => new(TableOf(load), s_policy, leadSeconds: 900);

    private static DemandTable TableOf(Func<int, double> load) =>
        new("test", [[.. Enumerable.Range(0, (9 * 288) + 1).Select(at => (float)load(at))]], 7 * 288, 300);
}
