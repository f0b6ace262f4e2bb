using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Scaling;
using ShardStore.Balancer.Simulation;
using Xunit;

namespace ShardStore.Balancer.Tests.Scaling;

public sealed class ScalingSimulationTests
{
    [Fact]
    public void On_a_daily_load_prediction_avoids_most_overloads_at_the_same_cost()
    {
        var random = new Random(1);
        var simulation = Of(step => (step % 288 is > 100 and < 200 ? 10 : 3) * (1 + (0.1 * random.NextDouble())));

        var scores = simulation.Run(new DemandForecaster([]), () => { });

        var (fixedSize, reactive, predictive, oracle) = (scores[0], scores[1], scores[2], scores[3]);
        Assert.Equal(12 * 48, fixedSize.NodeHours);
        Assert.Equal((0.0, 0.0), (fixedSize.OverloadedMinutes, oracle.OverloadedMinutes));
        Assert.InRange(reactive.NodeHours / predictive.NodeHours, 1, 1.05);
        Assert.InRange(predictive.NodeHours / oracle.NodeHours, 1, 1.2);
        Assert.InRange(predictive.OverloadedMinutes / reactive.OverloadedMinutes, 0, 0.3);
    }

    [Fact]
    public void The_reactive_rule_gets_as_many_node_hours_also_if_the_load_is_mostly_zero()
    {
        var random = new Random(1);

        var scores = Of(_ => random.Next(8) == 0 ? 10 : 0).Run(new DemandForecaster([]), () => { });

        Assert.True(scores[2].NodeHours > 9 * 48);
        Assert.InRange(scores[1].NodeHours / scores[2].NodeHours, 1, 1.1);
    }

    /// <summary>The jump takes five minutes, and is noticed one minute later.</summary>
    [Fact]
    public void A_reactive_cluster_is_overloaded_for_the_lead_time_after_a_jump()
    {
        var score = Of(step => step > 8 * 288 ? 12 : 3).Reactive(target: 0.7);

        Assert.InRange(score.OverloadedMinutes, 15, 21);
        Assert.Equal(9, score.NodesAdded);
    }

    private static ScalingSimulation Of(Func<int, double> load) => new(
        new DemandTable("test", [[.. Enumerable.Range(0, (9 * 288) + 1).Select(at => (float)load(at))]], 7 * 288, 300),
        BalancingPolicy.Default with { Scaling = new() { MinNodes = 3, MaxNodes = 12 } }, leadSeconds: 900);
}
