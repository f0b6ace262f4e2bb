using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Shards.Tenants;

/// <summary>Turns the meters of one tenant on all loops into rates. One thread at a time.</summary>
internal sealed class TenantSampler(Tenant tenant, long startMicros)
{
    /// <summary>Bounds a report. A tenant that uses more shards counts as evenly spread over the others.</summary>
    public const int ShardsMax = 32;

    private TenantCounts _counts = TenantCounts.Of(tenant);
    private long _ratesMicros = startMicros;
    private long _windowMicros = startMicros;
    private long[] _unitsByShard = [];
    private LatencyCounts? _latencies;
    private float _microsP99;

    /// <summary>The means since the last call.</summary>
    public TenantRates TakeRates(long nowMicros)
    {
        var (before, now) = (_counts, TenantCounts.Of(tenant));
        // A large request counts while it is paid off, or the node would seem idle and lose its share of the rate.
        now = now with { Served = Math.Max(before.Served, now.Served - (tenant.ReadDebt?.Invoke() ?? 0)) };
        var seconds = Math.Max(1, nowMicros - _ratesMicros) / 1e6f;
        (_counts, _ratesMicros) = (now, nowMicros);
        var delay = (now.DelayMicros - before.DelayMicros) / 1e6f / seconds;
        // What a paused client has not sent cannot be seen. It would probably have sent as much again as had to wait,
        // for the part of the time in which it was paused.
        var deferred = (now.Delayed - before.Delayed) / seconds * Math.Min(1, delay);
        return new(
            (now.Served - before.Served) / seconds, deferred, (now.Refused - before.Refused) / seconds, delay,
            _microsP99);
    }

    /// <summary>Ends the longer window over which latencies and shards are measured, and returns the units per second
    /// of the busiest shards in it. Shard 0 stands for the others.</summary>
    public (int Shard, float Units)[] CloseWindow(long nowMicros)
    {
        var seconds = Math.Max(1, nowMicros - _windowMicros) / 1e6f;
        _windowMicros = nowMicros;
        if (!tenant.Meters.Any())
            return [];
        var (latencies, units) = (new LatencyCounts(), new long[_unitsByShard.Length]);
        foreach (var meter in tenant.Meters)
        {
            meter.Latency.AddTo(latencies);
            var counted = meter.UnitsByShard;
            Array.Resize(ref units, Math.Max(units.Length, counted.Length));
            for (var shard = 0; shard < counted.Length; shard++)
                units[shard] += counted[shard];
        }
        MeasureLatency(latencies);
        var before = _unitsByShard;
        _unitsByShard = units;
        var used = units.Select((sum, id) => (Shard: id, Units: (sum - before.ElementAtOrDefault(id)) / seconds))
            .Where(part => part.Units > 0).OrderByDescending(part => part.Units).ToArray();
        return used.Length <= ShardsMax ? used : [.. used[..ShardsMax], (0, used[ShardsMax..].Sum(part => part.Units))];
    }

    private void MeasureLatency(LatencyCounts sums)
    {
        var window = new LatencyCounts();
        sums.CopyTo(window);
        if (_latencies is not null)
            window.Subtract(_latencies);
        (_latencies, _microsP99) = (sums, window.P99Micros);
    }
}
