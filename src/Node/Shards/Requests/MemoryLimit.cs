namespace ShardStore.Node.Shards.Requests;

/// <summary>maxmemory and its related settings. It limits the keys and values of all replicas on this node. Each loop
/// reports what its stores hold. Thread-safe.</summary>
public sealed class MemoryLimit
{
    public const string Refusal = "OOM command not allowed when used memory > 'maxmemory'.";

    private const int LoopsMax = 64;
    private const long UsualSlackBytes = 8 << 20;
    private readonly long[] _storedOfLoop = new long[LoopsMax];
    private readonly long[] _unappliedSinceOfLoop = [.. Enumerable.Repeat(long.MaxValue, LoopsMax)];
    private long _bytesMax;
    private long _peakBytes;
    private long _evictedCount;

    /// <summary>0 = none.</summary>
    public long BytesMax
    {
        get => Volatile.Read(ref _bytesMax);
        set => Volatile.Write(ref _bytesMax, value);
    }

    public EvictionPolicy Policy { get; set; } = EvictionPolicy.All[^1];

    /// <summary>maxmemory-samples: the number of keys that are examined for each one that is evicted.</summary>
    public int Samples { get; set; } = 5;

    public int LfuLogFactor { get; set; } = 10;

    /// <summary>lfu-decay-time; 0 means that counters never decay.</summary>
    public int LfuDecayMinutes { get; set; } = 1;

    /// <summary>The node has keys that the policy allows to be evicted.</summary>
    public bool CanEvict { get; set; }

    /// <summary>The keys that this node has evicted as a leader.</summary>
    public long EvictedCount => Interlocked.Read(ref _evictedCount);

    public long StoredBytes
    {
        get
        {
            var sum = 0L;
            foreach (ref var bytes in _storedOfLoop.AsSpan())
                sum += Volatile.Read(ref bytes);
            return sum;
        }
    }

    /// <summary>Eviction begins above the limit and goes through the log. Writes may exceed the limit by this much in
    /// the meantime, so that they rarely have to wait. A small cache gets a larger share, because the writes that
    /// arrive during that time do not depend on its size.</summary>
    public long SlackBytes => BytesMax is > 0 and var max ? Math.Clamp(UsualSlackBytes, max / 20, max / 10) : 0;

    /// <summary>Writes that may store more must wait for eviction, or fail.</summary>
    public bool IsReached => BytesMax > 0 && StoredBytes - (CanEvict ? SlackBytes : 0) > BytesMax;

    /// <summary>Only a deletion can make room.</summary>
    public bool IsExhausted => IsReached && !CanEvict;

    /// <summary>The highest <see cref="StoredBytes"/> since startup.</summary>
    public long PeakBytes => Math.Max(StoredBytes, Volatile.Read(ref _peakBytes));

    public void CountEvicted(long keys) => Interlocked.Add(ref _evictedCount, keys);

    /// <summary>Whether a follower on this node has yet to apply an entry that it had received by this time.</summary>
    public bool HasUnappliedFrom(long micros)
    {
        foreach (ref var sinceMicros in _unappliedSinceOfLoop.AsSpan())
        {
            if (Volatile.Read(ref sinceMicros) < micros)
                return true;
        }
        return false;
    }

    public void ReportUnapplied(int loop, long sinceMicros) =>
        Volatile.Write(ref _unappliedSinceOfLoop[loop], sinceMicros);

    public void Report(int loop, long storedBytes)
    {
        if (Interlocked.Exchange(ref _storedOfLoop[loop], storedBytes) >= storedBytes)
            return;
        var total = StoredBytes;
        for (var peak = Volatile.Read(ref _peakBytes); peak < total;)
            peak = Interlocked.CompareExchange(ref _peakBytes, total, peak);
    }
}
