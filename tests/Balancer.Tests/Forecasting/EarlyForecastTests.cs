using ShardStore.Balancer.Forecasting;
using Xunit;

namespace ShardStore.Balancer.Tests.Forecasting;

public class EarlyForecastTests
{
    [Fact]
    public void A_climb_goes_on_for_a_while_and_is_ever_less_sure()
    {
        var forecast = Of(FirstMinutes.Climb(new Random(1), 0.03, lasts: 180, since: 60));
        Assert.Equal(ForecastState.Ok, forecast.State);
        Assert.Contains("rising for ", forecast.Reason);
        ForecastShape.AssertOrdered(forecast);
        Assert.InRange(forecast.At(1, 0.5), 155, 175);
        Assert.InRange(forecast.At(30, 0.5), 175, 195);
        Assert.True(WidthAt(forecast, 1) < WidthAt(forecast, 2) && WidthAt(forecast, 2) < WidthAt(forecast, 30));
        // Three times the load is among what may come.
        Assert.InRange(300, forecast.At(30, 0.9), forecast.At(30, 0.99));
    }

    [Fact]
    public void A_load_without_a_trend_is_expected_to_stay_and_not_to_be_acted_on()
    {
        var forecast = Of(FirstMinutes.Steady(new Random(1), 0.1));
        Assert.Equal(ForecastState.NotEnoughHistory, forecast.State);
        ForecastShape.AssertOrdered(forecast);
        Assert.Equal(forecast.At(1, 0.5), forecast.At(30, 0.5));
        Assert.InRange(forecast.At(1, 0.5), 90, 110);
        Assert.InRange(forecast.At(1, 0.9), 105, 125);
        Assert.True(WidthAt(forecast, 30) > WidthAt(forecast, 1));
    }

    /// <summary>Who counts on a fall that does not last overloads a node.</summary>
    [Fact]
    public void A_load_that_falls_is_expected_to_stay()
    {
        var forecast = Of([.. Enumerable.Range(0, FirstMinutes.Count).Select(i => Math.Max(0, 200.0 - (10 * i)))]);
        Assert.Equal(ForecastState.NotEnoughHistory, forecast.State);
        Assert.All(forecast.Values, value => Assert.True(value >= 0));
        ForecastShape.AssertOrdered(forecast);
    }

    [Fact]
    public void A_single_sample_is_enough_to_say_something()
        => Assert.All(Of([7]).Values, value => Assert.Equal(7, value));

    /// <summary>The load of now is what the step under way is held against.</summary>
    [Fact]
    public void Now_is_the_middle_of_the_first_step()
    {
        var forecast = Of([.. Enumerable.Range(1, FirstMinutes.Count).Select(i => 10.0 * i)]);
        Assert.Equal(forecast.StepSeconds / 2, forecast.AgeSeconds);
        Assert.Equal(10.0 * FirstMinutes.Count, forecast.At(1, 0.5), tolerance: 1);
    }

    private static double WidthAt(QuantileForecast forecast, int step)
        => forecast.At(step, 0.9) - forecast.At(step, 0.5);

    private static QuantileForecast Of(double[] samples)
        => EarlyForecast.Of(samples, FirstMinutes.SampleSeconds, steps: 30);
}
