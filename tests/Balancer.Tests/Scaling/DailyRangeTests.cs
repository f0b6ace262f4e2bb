using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Scaling;
using Xunit;

namespace ShardStore.Balancer.Tests.Scaling;

public sealed class DailyRangeTests
{
    private const int Day = 288;

    /// <summary>A forecast for midnight, in nodes, after a large error at noon.</summary>
    private static readonly QuantileForecast s_forecast =
        new(300, ForecastLevels.All, [1.8, 1.9, 2, 2.1, 2.3, 2.5, 3.6], "test", ForecastState.Ok);

    [Fact]
    public void An_incident_at_the_peak_does_not_keep_its_nodes_through_the_night()
    {
        var history = History(days: 7);
        history[^(Day / 2)] = 9;

        Assert.Equal(5, Kept(s_forecast));
        Assert.Equal(3, Kept(DailyRange.Narrow(s_forecast, history, Day)));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(Day - 10)]
    [InlineData((6 * Day) + 10)]
    public void A_burst_in_the_last_hour_or_near_the_same_time_of_day_keeps_the_uncertainty(int stepsAgo)
    {
        var history = History(days: 7);
        history[^stepsAgo] = 3.5;

        Assert.Equal(s_forecast.Values, DailyRange.Narrow(s_forecast, history, Day).Values);
    }

    [Theory]
    [InlineData(2, Day)]
    [InlineData(7, 1)]
    [InlineData(7, 0)]
    public void A_short_history_or_a_load_without_a_season_keeps_the_uncertainty(int days, int season) =>
        Assert.Equal(s_forecast.Values, DailyRange.Narrow(s_forecast, History(days), season).Values);

    [Fact]
    public void Quantiles_stay_ordered_and_medians_unchanged_for_any_season_and_history()
    {
        var random = new Random(1);
        var values = Enumerable.Repeat(s_forecast.Values, ForecastLevels.StepsMax).SelectMany(row => row);
        var forecast = s_forecast with { Values = [.. values] };
        for (var round = 0; round < 1000; round++)
        {
            double[] history = [.. Enumerable.Range(0, random.Next(400)).Select(_ => 1.5 + random.NextDouble())];

            var rows = DailyRange.Narrow(forecast, history, random.Next(60)).Values.Chunk(ForecastLevels.Count);

            Assert.All(rows, row => Assert.True(row.SequenceEqual(row.Order()) && row is [_, _, 2, .., <= 3.6]));
        }
    }

    private static double[] History(int days) => [.. Enumerable.Range(0, days * Day)
        .Select(step => (step % Day is > 100 and < 200 ? 5.5 : 1.9) + (0.1 * (step % 3)))];

    private static int Kept(QuantileForecast forecast) =>
        new ScalePlanner(new(new NodeDemand(forecast, 2, 2), 6, 900, BalancingPolicy.Default)).Target().Nodes;
}
