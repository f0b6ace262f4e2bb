using System.Collections.Immutable;
using System.Diagnostics;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>What one shard replica has cost and served since it was opened, by its own thread and by others that read
/// it. Nothing here is ever reset, so that two readers cannot steal from each other.</summary>
public sealed class ShardMeter(int shardId)
{
    private readonly MeterPart _own = new();
    private ImmutableArray<MeterPart> _parts = [];
    private long _readsElsewhere;
    private long _sizeBytes;
    private long _keyCount;
    private long _diskBytes;
    private long _diskReads;
    private long _evictedBytes;

    public int ShardId { get; } = shardId;

    /// <summary>Request latency of the shard's own thread.</summary>
    public LatencyHistogram Latency => _own.Latency;

    /// <summary>For one more thread that reads the shard.</summary>
    public MeterPart NewPart()
    {
        var part = new MeterPart();
        ImmutableInterlocked.Update(ref _parts, static (parts, added) => parts.Add(added), part);
        return part;
    }

    public void AddRead(long bytesIn, long bytesOut) => _own.AddRead(bytesIn, bytesOut);

    /// <summary>Reads that a follower has answered, so that their bytes did not pass this node. Any thread.</summary>
    public void AddReadsElsewhere(long count) => Interlocked.Add(ref _readsElsewhere, count);

    public void AddWrite(long bytesIn, long bytesOut) => _own.AddWrite(bytesIn, bytesOut);

    /// <summary>Time the thread worked for this shard; the sampler takes off what it waited for a core meanwhile. Unit:
    /// <see cref="Stopwatch"/> ticks.</summary>
    public void AddCpuTicks(long ticks) => _own.AddCpuTicks(ticks);

    public void AddDiskReads(int keys) => Volatile.Write(ref _diskReads, _diskReads + keys);

    public void AddEvicted(long bytes) => Volatile.Write(ref _evictedBytes, _evictedBytes + bytes);

    public void SetSize(long liveBytes, long keyCount)
    {
        Volatile.Write(ref _sizeBytes, liveBytes);
        Volatile.Write(ref _keyCount, keyCount);
    }

    public void SetDiskBytes(long bytes) => Volatile.Write(ref _diskBytes, bytes);

    /// <summary>Overwrites <paramref name="into"/> with the latencies of all threads.</summary>
    public void CopyLatencyTo(LatencyCounts into)
    {
        _own.Latency.CopyTo(into);
        foreach (var part in _parts)
            part.Latency.AddTo(into);
    }

    /// <summary>The number of latencies that all threads have recorded.</summary>
    public long CountLatencies()
    {
        var count = _own.Latency.Recorded;
        foreach (var part in _parts)
            count += part.Latency.Recorded;
        return count;
    }

    public ShardTotals Totals()
    {
        long reads = _own.Reads, bytesIn = _own.BytesIn, bytesOut = _own.BytesOut, cpuTicks = _own.CpuTicks;
        var elsewhere = Volatile.Read(ref _readsElsewhere);
        foreach (var part in _parts)
        {
            reads += part.Reads;
            bytesIn += part.BytesIn;
            bytesOut += part.BytesOut;
            cpuTicks += part.CpuTicks;
        }
        var cpuMicros = (long)(cpuTicks * (1e6 / Stopwatch.Frequency));
        return new ShardTotals(reads + elsewhere, _own.Writes, bytesIn, bytesOut, cpuMicros)
        {
            ReadsElsewhere = elsewhere,
            DiskReads = Volatile.Read(ref _diskReads),
            EvictedBytes = Volatile.Read(ref _evictedBytes),
            SizeBytes = Volatile.Read(ref _sizeBytes),
            DiskBytes = Volatile.Read(ref _diskBytes),
            KeyCount = Volatile.Read(ref _keyCount),
        };
    }
}

/// <summary>Sums of a <see cref="ShardMeter"/> at one moment. All but sizes and keys only grow.</summary>
public readonly record struct ShardTotals(long Reads, long Writes, long BytesIn, long BytesOut, long CpuMicros)
{
    /// <summary>The part of <see cref="Reads"/> that followers have answered.</summary>
    public long ReadsElsewhere { get; init; }

    public long DiskReads { get; init; }
    public long EvictedBytes { get; init; }
    public long SizeBytes { get; init; }
    public long DiskBytes { get; init; }
    public long KeyCount { get; init; }
}
