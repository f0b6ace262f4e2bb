namespace ShardStore.Node.Shards.Telemetry;

/// <summary>Turns one shard's growing sums into rates. One thread, that of the node's sampler.</summary>
internal sealed class ShardSampler(ShardMeter meter, INodeReadings readings)
{
    private LatencyCounts? _seen;
    private ShardTotals _last = meter.Totals();
    private long _latencies;

    public ShardMeter Meter { get; } = meter;

    /// <summary>The size of the replica's files at the last sample.</summary>
    public long DiskBytes => _last.DiskBytes;

    /// <summary>Adds the window's latencies to <paramref name="nodeLatency"/>. <paramref name="scratch"/> is any
    /// counts object; it is overwritten.</summary>
    /// <param name="seconds">Length of the window.</param>
    /// <param name="ranShare">Part of its working time in which the serving threads had a core.</param>
    public ShardDemand Sample(double seconds, double ranShare, LatencyCounts scratch, LatencyCounts nodeLatency)
    {
        var totals = Meter.Totals();
        var latencies = Meter.CountLatencies();
        var window = latencies == _latencies ? 0 : WindowP99(scratch, nodeLatency);
        _latencies = latencies;
        var demand = new ShardDemand(
            Meter.ShardId, Rate(totals.Reads, _last.Reads, seconds), Rate(totals.Writes, _last.Writes, seconds))
        {
            BytesInPerSecond = Rate(totals.BytesIn, _last.BytesIn, seconds),
            BytesOutPerSecond = Rate(totals.BytesOut, _last.BytesOut, seconds),
            CpuMicrosPerSecond =
                (float)ranShare * Rate(readings.CpuMicrosOf(totals), readings.CpuMicrosOf(_last), seconds),
            FollowerReadShare =
                (float)(totals.ReadsElsewhere - _last.ReadsElsewhere) / Math.Max(1, totals.Reads - _last.Reads),
            DiskReadsPerSecond = Rate(totals.DiskReads, _last.DiskReads, seconds),
            EvictedBytesPerSecond = Rate(totals.EvictedBytes, _last.EvictedBytes, seconds),
            RequestMicrosP99 = window,
            SizeBytes = totals.SizeBytes,
        };
        _last = totals;
        return demand;
    }

    private uint WindowP99(LatencyCounts now, LatencyCounts nodeLatency)
    {
        Meter.CopyLatencyTo(now);
        _seen ??= new LatencyCounts();
        for (var bucket = 0; bucket < now.Counts.Length; bucket++)
        {
            var total = now.Counts[bucket];
            now.Counts[bucket] = total - _seen.Counts[bucket];
            _seen.Counts[bucket] = total;
        }
        nodeLatency.Add(now);
        return (uint)now.P99Micros;
    }

    private static float Rate(long now, long before, double seconds) => (float)(Math.Max(0, now - before) / seconds);
}
