using ShardStore.Balancer;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Turns the roll-ups of each shard into the regular series that forecasters take: ops/s at the forecast
/// step.</summary>
public sealed class DemandSeries(LoadKeeper loads, int seasonSteps)
{
    private const double DaySeconds = 86_400;

    /// <summary>A spike can be recognized only after a season, and after so many steps.</summary>
    private const int UsualStepsMin = 24;

    private readonly SortedDictionary<int, Known> _histories = [];

    private MeasureKey Measure { get; init; } = new(SeriesKind.Shard, 0, LoadMeasure.Ops);

    /// <summary>The same for another metric, whose series are then read by the ids of that kind.</summary>
    public DemandSeries Of(SeriesKind kind, LoadMetric metric) =>
        new(loads, seasonSteps) { Measure = new(kind, 0, new LoadMeasure(metric)) };

    public DemandSeries OfTenants(LoadMetric metric) => Of(SeriesKind.Tenant, metric);

    public IReadOnlyList<SeriesView> Read(IEnumerable<int> shards)
    {
        var views = new List<SeriesView>();
        var gone = _histories.Keys.ToHashSet();
        foreach (var shard in shards)
        {
            gone.Remove(shard);
            var history = HistoryOf(shard);
            if (history.Count > 0)
                views.Add(new SeriesView(new SeriesId(shard), history, ShapeOf(history)));
        }
        foreach (var shard in gone)
            _histories.Remove(shard);
        return views;
    }

    private LoadHistory HistoryOf(int shard)
    {
        var key = Measure with { Id = shard };
        var pastChanges = loads.PastChanges(key);
        // A history only grows at its end; what was imported before that needs a new one.
        if (!_histories.TryGetValue(shard, out var known) || known.PastChanges != pastChanges)
            _histories[shard] = known = new Known(new LoadHistory(loads.StepsKept), pastChanges);
        var history = known.History;
        var step = loads.StepSeconds;
        var fresh = loads.Series(key, step, firstBucket: history.Count == 0 ? long.MinValue : history.LastStep + 1);
        var spikes = new EndedSpikes(loads, key, fresh);
        for (var i = 0; i < fresh.Values.Length; i++)
        {
            var isSpike = history.Count >= Math.Max(seasonSteps, UsualStepsMin)
                && spikes.Contains(i, history.Values[^1]);
            history.TryAppend((fresh.StartUnixMs / (step * 1000L)) + i, isSpike ? double.NaN : fresh.Values[i]);
        }
        return history;
    }

    private SeriesShape ShapeOf(LoadHistory history)
    {
        // A replay may run faster than the clock: then a "day" is as many steps as it is told, not 24 hours.
        var place = history.LastStep % seasonSteps / (double)seasonSteps;
        return new SeriesShape(loads.StepSeconds, seasonSteps, place * DaySeconds);
    }

    private sealed record Known(LoadHistory History, int PastChanges);
}
