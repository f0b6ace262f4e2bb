namespace ShardStore.Node.Interfaces.Server;

/// <summary>The worst times of commands by the second, as LATENCY tells them. Any thread; only what is above
/// latency-monitor-threshold comes here.</summary>
public sealed class LatencyEvents
{
    /// <summary>As in Redis.</summary>
    private const int SamplesMax = 160;

    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, Series> _series = new(StringComparer.Ordinal);

    /// <summary>Each event with its newest sample and its worst of all.</summary>
    public (string Name, Sample Newest, long WorstMs)[] Latest
    {
        get
        {
            lock (_gate)
                return [.. _series.Select(pair => (pair.Key, pair.Value.Samples[^1], pair.Value.WorstMs))];
        }
    }

    /// <summary>The oldest first.</summary>
    public Sample[] HistoryOf(string name)
    {
        lock (_gate)
            return _series.TryGetValue(name, out var series) ? [.. series.Samples] : [];
    }

    internal void Add(string name, long ms)
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        lock (_gate)
        {
            if (!_series.TryGetValue(name, out var series))
                _series[name] = series = new Series();
            series.WorstMs = Math.Max(series.WorstMs, ms);
            if (series.Samples.Count > 0 && series.Samples[^1].AtSeconds == now)
            {
                series.Samples[^1] = new Sample(now, Math.Max(ms, series.Samples[^1].Ms));
                return;
            }
            series.Samples.Add(new Sample(now, ms));
            if (series.Samples.Count > SamplesMax)
                series.Samples.RemoveAt(0);
        }
    }

    /// <summary>Of one event, or of all. Returns how many there were.</summary>
    internal int Reset(string? name)
    {
        lock (_gate)
        {
            if (name is not null)
                return _series.Remove(name) ? 1 : 0;
            var count = _series.Count;
            _series.Clear();
            return count;
        }
    }

    /// <summary>The worst of one second.</summary>
    public readonly record struct Sample(long AtSeconds, long Ms);

    private sealed class Series
    {
        public List<Sample> Samples { get; } = [];
        public long WorstMs { get; set; }
    }
}
