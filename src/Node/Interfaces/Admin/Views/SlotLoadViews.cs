using ShardStore.Balancer;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Divides the history and the forecast of each shard among ranges of slots, by the history of the slots, or
/// else evenly. The ranges therefore add up to what the other views show for the shards.</summary>
internal sealed class SlotLoadViews
{
    private const int Ranges = 32, RangeSlots = ShardMap.SlotCount / Ranges;
    private const int PastSteps = 180, ForecastSteps = 60;

    private readonly ClusterReading _reading;
    private readonly SeriesRange _past;
    private readonly SlotSeries _pastSlots;
    private readonly SlotSeries _lastSeason;
    private readonly Dictionary<long, Balancer.Forecasting.SeriesForecast> _forecasts;
    private readonly double _stepSeconds;

    /// <param name="reading">The cluster.</param>
    /// <param name="round">Null leaves the forecast out.</param>
    /// <param name="seconds">The length of the period.</param>
    /// <param name="agoSeconds">How long ago it ended.</param>
    public SlotLoadViews(ClusterReading reading, ControllerRound? round, int seconds, int agoSeconds)
    {
        var loads = (_reading = reading).Loads;
        _past = new SeriesRange(loads, reading.UnixMs, seconds, PastSteps, agoSeconds);
        var width = seconds + agoSeconds <= 4 * 3600 ? NodePast.StepSeconds(loads) : loads.StepSeconds;
        _pastSlots = SlotsIn(width, reading.UnixMs - (1000L * (seconds + agoSeconds)), seconds);
        _forecasts = (round?.Forecasts.Series ?? []).ToDictionary(series => series.Id.Value);
        var reach = round is null ? 0 : ForecastReach.Seconds(round.Snapshot.Shards, round.Snapshot.Policy);
        _stepSeconds = reach / ForecastSteps;
        _lastSeason = SlotsIn(loads.StepSeconds, reading.UnixMs - loads.SeasonMs, reach);

        SlotSeries SlotsIn(int step, long fromMs, double length) => new(
            loads, step, (fromMs / (1000L * step)) - 2, (int)Math.Min(loads.StepsKept, length / step) + 4);
    }

    public SlotLoadView All()
    {
        var series = _reading.View.Map.Shards.ToDictionary(
            shard => shard.Id, shard => _past.Read(new MeasureKey(SeriesKind.Shard, shard.Id, LoadMeasure.Ops)));
        var grid = series.Values.FirstOrDefault() ?? LoadSeries.Empty(1);
        return new SlotLoadView
        {
            StartUnixMs = grid.StartUnixMs,
            StepSeconds = grid.StepSeconds,
            ForecastStartUnixMs = _reading.UnixMs,
            ForecastStepSeconds = _stepSeconds,
            Ranges = [.. Enumerable.Range(0, Ranges).Select(range => RangeOf(range * RangeSlots, series, grid))],
        };
    }

    private SlotRangeView RangeOf(int first, Dictionary<int, LoadSeries> series, LoadSeries grid)
    {
        var last = first + RangeSlots - 1;
        var (values, forecast) = (new double?[grid.Values.Length], new double[_stepSeconds > 0 ? ForecastSteps : 0]);
        foreach (var shard in _reading.View.Map.Shards.Where(each => each.FirstSlot <= last && each.LastSlot >= first))
        {
            var whole = (First: shard.FirstSlot, Last: shard.LastSlot);
            var part = (First: Math.Max(first, whole.First), Last: Math.Min(last, whole.Last));
            var shares = part == whole ? LoadSeries.Empty(1) : _pastSlots.Shares(part, whole);
            // A step without a share of its own keeps the last one.
            var share = shares.Values.FirstOrDefault(
                float.IsFinite, (part.Last - part.First + 1f) / (whole.Last - whole.First + 1));
            for (var i = 0; i < values.Length; i++)
            {
                share = Known(shares.At(grid.StartUnixMs + (((1000L * i) + 500) * grid.StepSeconds)), share);
                if (series[shard.Id].Values[i] is >= 0 and var ops)
                    values[i] = (values[i] ?? 0) + (share * ops);
            }
            AddForecast(forecast, shard.Id, part == whole ? shares : _lastSeason.Shares(part, whole), share);
        }
        return new SlotRangeView(
            first, last, [.. values.Select(value => value is { } ops ? Math.Round(ops, 1) : value)],
            [.. forecast.Select(ops => Math.Round(Words.Finite(ops), 1))]);
    }

    /// <summary>The slots are expected to have the share that they had a season earlier, or else their last one.
    /// </summary>
    private void AddForecast(double[] sums, int shard, LoadSeries lastSeason, float lastShare)
    {
        if (!_forecasts.TryGetValue(shard, out var series))
            return;
        var age = (_reading.UnixMs - series.StartUnixMs) / 1000.0;
        for (var i = 0; i < sums.Length; i++)
        {
            var thenMs = _reading.UnixMs - _reading.Loads.SeasonMs + (long)(1000 * (i + 0.5) * _stepSeconds);
            sums[i] += Known(lastSeason.At(thenMs), lastShare)
                * series.Forecast.MedianPeak(age + (i * _stepSeconds), age + ((i + 1) * _stepSeconds));
        }
    }

    private static float Known(float value, float otherwise) => float.IsFinite(value) ? value : otherwise;
}
