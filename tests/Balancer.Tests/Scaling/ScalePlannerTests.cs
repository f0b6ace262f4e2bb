using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Scaling;
using Xunit;

namespace ShardStore.Balancer.Tests.Scaling;

public sealed class ScalePlannerTests
{
    private static readonly double[] s_sigmas = [-1.28, -0.67, 0, 0.67, 1.28, 1.64, 2.33];

    [Theory]
    [InlineData(300)]
    [InlineData(900)]
    [InlineData(3600)]
    public void Nodes_are_requested_one_lead_time_early_and_released_half_an_hour_after_the_peak(int leadSeconds)
    {
        var input = InputOf(step => step is >= 24 and < 36 ? 5.5 : 2.5) with { LeadSeconds = leadSeconds };

        Assert.Equal(
            [(0, 3), (7200 - leadSeconds, 6), (10_800 + 1800, 3)],
            new ScalePlanner(input).Schedule().Select(period => ((int)period.StartSeconds, period.Target.Nodes)));
    }

    [Fact]
    public void A_node_stays_if_it_was_needed_recently_or_will_be_within_the_horizon()
    {
        var low = InputOf(_ => 2.5) with { Nodes = 6 };

        Assert.Equal(3, Target(low).Nodes);
        Assert.Equal(
            "the recent peak needs the CPU of 4.2 nodes",
            Target(low with { Demand = low.Demand with { RecentPeak = 4.2 } }).Reason);
        Assert.Equal(6, Target(InputOf(step => step == 11 ? 9 : 2.5) with { Nodes = 6 }).Nodes);
        Assert.Equal(3, Target(InputOf(step => step == 14 ? 9 : 2.5) with { Nodes = 6 }).Nodes);
    }

    [Fact]
    public void Uncertainty_and_the_weight_of_availability_buy_more_nodes()
    {
        var uncertain = InputOf(_ => 5.5, sigma: 1);
        var careful = BalancingPolicy.Default with { Weights = new() { Availability = 10 } };

        Assert.Equal(6, Target(InputOf(_ => 5.5, sigma: 0.05)).Nodes);
        Assert.Equal(8, Target(uncertain).Nodes);
        Assert.Equal(9, Target(uncertain with { Policy = careful }).Nodes);
    }

    [Fact]
    public void Frequent_bursts_buy_nodes_although_the_median_load_is_low()
    {
        double[] bursty = [0.1, 0.1, 0.1, 0.2, 6, 7, 7.5];
        var input = InputOf(_ => 0.1);
        var forecast = input.Demand.Forecast with { Values = bursty };

        Assert.Equal(8, Target(input with { Demand = input.Demand with { Forecast = forecast } }).Nodes);
    }

    [Fact]
    public void The_target_covers_the_current_load_within_the_limits_and_does_not_change_once_it_is_reached()
    {
        var random = new Random(1);
        for (var round = 0; round < 2000; round++)
        {
            var rules = new ScalingRules { MinNodes = random.Next(1, 6), MaxNodes = 12, SpareNodes = random.Next(3) };
            var (input, now) = (InputOf(_ => 14 * random.NextDouble(), random.NextDouble()), 14 * random.NextDouble());
            input = input with
            {
                Demand = input.Demand with { Now = now },
                Nodes = random.Next(1, 16),
                Policy = input.Policy with { Scaling = rules },
                PlacementNodes = 3,
            };

            var nodes = Target(input).Nodes;

            Assert.InRange(nodes, Math.Clamp(now + rules.SpareNodes, Math.Max(3, rules.MinNodes), 12), 12);
            Assert.Equal(nodes, Target(input with { Nodes = nodes }).Nodes);
        }
    }

    private static ScaleTarget Target(ScaleInput input) => new ScalePlanner(input).Target();

    private static ScaleInput InputOf(Func<int, double> load, double sigma = 0)
    {
        var values = Enumerable.Range(0, 72).Select(load).SelectMany(mean => s_sigmas.Select(z => mean + (z * sigma)));
        var forecast = new QuantileForecast(300, ForecastLevels.All, [.. values], "test", ForecastState.Ok);
        return new ScaleInput(new NodeDemand(forecast, load(0), load(0)), 3, 900, BalancingPolicy.Default);
    }
}
