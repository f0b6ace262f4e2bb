namespace ShardStore.Node.Shards.Telemetry;

/// <summary>The requests per second that a node's own clients send to a shard, on each kind of port.</summary>
internal readonly record struct EntryRate(int Shard, float Standalone, float Cluster);

/// <summary>Counts requests on the node where they enter the cluster. Each loop has counters of its own.</summary>
internal sealed class EntryMeter(long startMicros)
{
    // Two counters for each shard id.
    private readonly long[]?[] _counts = new long[]?[NodeOptions.LoopsMax];
    private long[] _taken = [];
    private long _takenMicros = startMicros;

    public void Add(int loop, int shard, bool isStandalone)
    {
        ref var counts = ref _counts[loop];
        if (counts is null || 2 * shard >= counts.Length)
            Array.Resize(ref counts, 4 * (shard + 1));
        counts[(2 * shard) + (isStandalone ? 0 : 1)]++;
    }

    /// <summary>All requests on the standalone port so far. Any thread.</summary>
    public long CountStandalone() =>
        _counts.OfType<long[]>().Sum(static counts => counts.Where(static (_, i) => i % 2 == 0).Sum());

    /// <summary>Returns the mean rates since the last call. One thread at a time.</summary>
    public EntryRate[] Take(long nowMicros)
    {
        var loops = _counts.OfType<long[]>().ToArray();
        var totals = new long[loops.Select(static counts => counts.Length).DefaultIfEmpty().Max()];
        foreach (var counts in loops)
        {
            for (var i = 0; i < counts.Length; i++)
                totals[i] += counts[i];
        }
        var (before, seconds) = (_taken, Math.Max(1, (nowMicros - _takenMicros) / 1e6f));
        (_taken, _takenMicros) = (totals, nowMicros);
        return
        [
            .. Enumerable.Range(0, totals.Length / 2)
                .Select(shard => new EntryRate(shard, RateAt(2 * shard), RateAt((2 * shard) + 1)))
                .Where(static rate => rate.Standalone + rate.Cluster > 0),
        ];

        float RateAt(int i) => (totals[i] - (i < before.Length ? before[i] : 0)) / seconds;
    }
}
