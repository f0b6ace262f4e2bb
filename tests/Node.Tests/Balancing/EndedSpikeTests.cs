using ShardStore.Balancer.Forecasting;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Tests.Balancing;

/// <summary>A shard has had 30 requests per second for two days, and then a step with 400.</summary>
public sealed class EndedSpikeTests
{
    private const int StepSeconds = 300, Day = 288;
    private const long StepMs = 1000L * StepSeconds;

    private static readonly SeriesKey s_ops = new(SeriesKind.Shard, 1, LoadMetric.OpsPerSecond);

    private readonly LoadKeeper _loads = new(StepSeconds);
    private readonly DemandSeries _series;
    private readonly Random _random = new(1);
    private long _nowMs = 6_000_000 * StepMs;

    public EndedSpikeTests()
    {
        _series = new DemandSeries(_loads, Day);
        Live(2 * Day, 30);
        _series.Read([1]);
        Live(1, 400);
    }

    [Fact]
    public void A_bulk_load_that_is_over_does_not_raise_the_forecast()
    {
        ContinueWith(30);

        var forecast = DemandForecaster.Standard(trained: null).Forecast(_series.Read([1]), 6).Series[0].Forecast;

        Assert.InRange(forecast.At(2, 0.95), 28, 36);
    }

    [Fact]
    public void A_load_that_stays_counts_at_once()
    {
        ContinueWith(300);

        Assert.InRange(_series.Read([1])[0].History.Values[^1], 380, 420);
    }

    [Fact]
    public void A_spike_counts_when_it_recurs_and_a_new_controller_agrees()
    {
        ContinueWith(30);
        _series.Read([1]);
        Live(Day - 1, 30);
        Live(1, 400);
        ContinueWith(30);

        var values = _series.Read([1])[0].History.Values.ToArray();

        Assert.Equal([values.Length - 1], values.Index().Where(each => each.Item > 40).Select(each => each.Index));
        Assert.Equal(values, new DemandSeries(_loads, Day).Read([1])[0].History.Values.ToArray());
    }

    private void Live(int steps, double rate)
    {
        for (var endMs = _nowMs + (steps * StepMs); _nowMs < endMs; _nowMs += StepMs)
            _loads.Add(s_ops, _nowMs, rate * (0.96 + (0.08 * _random.NextDouble())));
    }

    /// <summary>Adds the first seconds of the next step.</summary>
    private void ContinueWith(double rate)
    {
        for (var second = 0; second < 12; second++)
            _loads.Add(s_ops, _nowMs + (1000 * second), rate);
    }
}
