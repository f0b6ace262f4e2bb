using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Scaling;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Balancer.Tests.Scaling;

[Trait("Category", Categories.Slow)]
public sealed class ShortPeaksTests
{
    private static readonly QuantileForecast s_forecast =
        new(300, ForecastLevels.All, [80, 90, 100, 110, 120, 125, 130], "test", ForecastState.Ok);

    [Fact]
    public void An_hourly_peak_of_one_minute_raises_only_the_highest_quantile() =>
        Assert.Equal([80, 90, 100, 110, 120, 125, 150], Widened(minute => minute % 60 == 30 ? 150 : 100));

    [Fact]
    public void A_single_peak_a_jump_an_outage_and_a_gap_change_nothing()
    {
        for (var at = 0; at < 225; at++)
        {
            Assert.Equal(s_forecast.Values, Widened(minute => minute == at ? 900 : 100));
            Assert.Equal(s_forecast.Values, Widened(minute => minute < at ? 100 : 900));
            Assert.Equal(s_forecast.Values, Widened(minute => minute < at ? 900 : 100));
            Assert.Equal(s_forecast.Values, Widened(minute => minute - at is 0 or 1 ? 0 : 100));
            Assert.Equal(s_forecast.Values, Widened(minute => minute - at is >= 0 and < 9 ? double.NaN : 100));
        }
    }

    [Fact]
    public void The_quantiles_stay_finite_and_ordered_for_any_step_and_history()
    {
        var random = new Random(1);
        foreach (var stepSeconds in new[] { 1, 60, 90, 300, 420, 3600, 86_400 })
        {
            for (var count = 0; count < 300; count++)
            {
                double[] minutes =
                    [.. Enumerable.Range(0, count).Select(_ => random.Next(50) == 0 ? double.NaN : random.Next(200))];

                var values = ShortPeaks.Widen(s_forecast with { StepSeconds = stepSeconds }, minutes).Values;

                Assert.Equal(values.Where(double.IsFinite).Order(), values);
                Assert.InRange(values[^1], 130, stepSeconds <= 60 ? 130 : 330);
            }
        }
    }

    private static double[] Widened(Func<int, double> load) =>
        ShortPeaks.Widen(s_forecast, [.. Enumerable.Range(0, ShortPeaks.WindowMinutes).Select(load)]).Values;
}
