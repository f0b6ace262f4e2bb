using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>On the controller: forecasts loads that have too little history by the seconds that it has seen.</summary>
internal sealed class EarlyForecasts(LoadKeeper loads)
{
    /// <summary>One second is noisy, and demand that hardly changes is told only every ten.</summary>
    private const int SampleSeconds = 5;

    /// <summary>As many as are kept.</summary>
    private const int SecondsMax = 120;

    /// <summary>The round with an answer for each shard of which any load is known, by id.</summary>
    public ForecastRound Complete(
        ForecastRound round, IReadOnlyCollection<int> shards, Func<int, KnownUsage?> usageOf, int steps, long unixMs)
    {
        var told = round.Series.Where(HasAnswer).ToDictionary(series => (int)series.Id.Value);
        if (told.Count == shards.Count)
            return round;
        var histories = round.Series.ToDictionary(series => (int)series.Id.Value, series => series.HistoryCount);
        var series = new List<SeriesForecast>(shards.Count);
        foreach (var shard in shards.Order())
        {
            if (told.TryGetValue(shard, out var answer))
            {
                series.Add(answer);
            }
            else if (Of(new(SeriesKind.Shard, shard, LoadMeasure.Ops), usageOf(shard), steps, unixMs) is { } early)
            {
                series.Add(early with { HistoryCount = histories.GetValueOrDefault(shard) });
            }
        }
        return round with { Series = series };
    }

    /// <summary>Null if nothing has been measured.</summary>
    public SeriesForecast? Of(MeasureKey key, KnownUsage? usage, int steps, long unixMs)
    {
        if (SamplesOf(key, unixMs) is not { Length: > 0 } samples)
            return null;
        var (early, parts) = usage is not null
            ? EarlyForecast.WithUsage(samples, SampleSeconds, steps, usage, unixMs / 1000.0)
            : (EarlyForecast.Of(samples, SampleSeconds, steps), []);
        return new SeriesForecast(new SeriesId(key.Id), early, [])
        {
            Parts = parts,
            StartUnixMs = unixMs - (long)(early.AgeSeconds * 1000),
        };
    }

    public static bool HasAnswer(SeriesForecast series) => series.Forecast.State != ForecastState.NotEnoughHistory;

    /// <summary>Means of some seconds each, the newest last; one that nobody measured repeats the one before.</summary>
    private double[] SamplesOf(MeasureKey key, long unixMs)
    {
        var seconds = loads.Series(key, 1, firstBucket: (unixMs / 1000) - SecondsMax).Values;
        var samples = new List<double>(SecondsMax / SampleSeconds);
        for (var end = seconds.Length % SampleSeconds; end <= seconds.Length; end += SampleSeconds)
        {
            var measured = seconds[Math.Max(0, end - SampleSeconds)..end].Where(float.IsFinite).ToArray();
            if (measured.Length > 0)
                samples.Add(measured.Average());
            else if (samples.Count > 0)
                samples.Add(samples[^1]);
        }
        return [.. samples];
    }
}
