using ShardStore.Balancer.Forecasting;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Balancer.Tests.Forecasting;

public sealed class LevelForecasterTests
{
    private const int Day = 48;

    [Fact]
    public void A_daily_job_is_forecast_once_it_has_repeated()
    {
        Assert.False(Forecast(Job, Day + 8).IsUsed);

        var forecast = Forecast(Job, 2 * Day);

        Assert.Equal(LevelMethod.Daily, forecast.Method);
        Assert.Equal(Enumerable.Range((2 * Day) - 1, 3 * Day).Select(Job), forecast.Values.Take(3 * Day));
    }

    [Fact]
    public void A_job_that_has_stopped_is_no_longer_expected() =>
        Assert.All(Forecast(step => step < 4 * Day ? Job(step) : 0, 6 * Day).Values, value => Assert.Equal(0, value));

    [Fact]
    public void A_job_on_working_days_is_expected_on_Monday()
    {
        var forecast = Forecast(step => step / Day % 7 < 5 ? Job(step) : 0, 14 * Day);

        Assert.Equal((LevelMethod.Weekly, 1f), (forecast.Method, forecast.Values[13]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Noise_keeps_the_present_value(bool isSize)
    {
        var random = new Random(TestSeed.Value);

        var forecast = Forecast(_ => 100 + random.NextSingle(), 2000, isSize, season: 288);

        Assert.False(forecast.IsUsed);
        Assert.InRange(forecast.Spread(12), 0.3, 0.55);
    }

    [Fact]
    public void A_size_repeats_its_daily_changes_on_top_of_its_growth()
    {
        static float Size(int step) => (10 * step) + (1000 * Job(step));

        var forecast = Forecast(Size, 3 * Day, isSize: true);

        Assert.Equal(Enumerable.Range((3 * Day) - 1, 3 * Day).Select(Size), forecast.Values.Take(3 * Day));
        Assert.Equal(10, forecast.GrowthPerStep, 6);
    }

    [Fact]
    public void Steady_growth_is_forecast_without_a_season_and_one_import_is_not()
    {
        Assert.Equal(410, Forecast(step => 10 * step, 30, isSize: true, season: 1).Values[12]);
        Assert.False(Forecast(step => step < 27 ? 0 : 1000, 30, isSize: true, season: 1).IsUsed);
    }

    [Fact]
    public void Unmeasured_steps_keep_the_days_aligned() =>
        Assert.Equal(Job(12), Forecast(step => step % Day < 5 ? float.NaN : Job(step), 3 * Day).Values[13]);

    [Theory]
    [InlineData(0.2, 0.3, 0, 0)]
    [InlineData(0.2, 0.6, 0, 1)]
    [InlineData(1.2, 1.3, 0, 1)]
    [InlineData(1.2, 3.2, 1, 0)]
    [InlineData(4.2, 6, 1, 1)]
    public void A_rise_counts_early_and_a_surprise_lasts(double now, double then, double present, double expected) =>
        Assert.Equal(
            expected, new LevelForecast(LevelMethod.Daily, [0, 0, 1, 1, 0, 0, 0, 0, 0]).Level(now, then, present));

    [Fact]
    public void A_step_costs_the_same_however_long_the_history_is()
    {
        var forecaster = new LevelForecaster(288, isSize: true);
        forecaster.Add([.. Enumerable.Range(0, 4000).Select(step => (float)step)]);
        var loading = forecaster.Predictions;

        forecaster.Add([4000]);
        forecaster.Forecast(LevelForecaster.StepsAhead(288));

        Assert.InRange(loading, 1, 41_000);
        Assert.InRange(forecaster.Predictions - loading, 1, 320);
    }

    private static float Job(int step) => step % Day is >= 10 and < 16 ? 1 : 0;

    private static LevelForecast Forecast(Func<int, float> value, int steps, bool isSize = false, int season = Day)
    {
        var forecaster = new LevelForecaster(season, isSize);
        forecaster.Add([.. Enumerable.Range(0, steps).Select(value)]);
        return forecaster.Forecast(3 * Day);
    }
}
