using System.Numerics;

namespace ShardStore.Node.Shards.Telemetry;

/// <summary>
/// Log-linear histogram of microseconds: exact below 16, then 16 buckets an octave, so that a reported percentile is at
/// most 3.2 % off. The first record allocates its 3.7 KB. <see cref="Record"/> is for one writer thread,
/// <see cref="RecordShared"/> for many. Readers copy the counts at any time without a lock; a copy taken during writes
/// may miss the newest few records, never invents one. Counts only grow: a window is the difference of two copies.
/// </summary>
public sealed class LatencyHistogram
{
    /// <summary>Largest value kept apart: 2^32 - 1 microseconds, 71 minutes. Longer ones count as this.</summary>
    public const long MicrosMax = uint.MaxValue;

    private static readonly LatencyBuckets Buckets = new(Bits: 4);
    internal static readonly int BucketCount = Buckets.IndexOf(MicrosMax) + 1;

    private long[]? _counts;
    private long _recorded;

    /// <summary>How often <see cref="Record"/> was called, which is quicker to read than the counts.</summary>
    public long Recorded => Volatile.Read(ref _recorded);

    private long[] Counts => _counts ?? Allocate();

    /// <summary>One writer thread only: a plain add.</summary>
    public void Record(long micros)
    {
        ref var count = ref Counts[BucketOf(micros)];
        Volatile.Write(ref count, count + 1);
        Volatile.Write(ref _recorded, _recorded + 1);
    }

    /// <summary>Any number of threads. Do not mix with <see cref="Record"/> on the same histogram.</summary>
    public void RecordShared(long micros) => Interlocked.Increment(ref Counts[BucketOf(micros)]);

    /// <summary>Overwrites <paramref name="into"/> with all counts since construction.</summary>
    public void CopyTo(LatencyCounts into)
    {
        into.Clear();
        AddTo(into);
    }

    /// <summary>Adds all counts since construction to <paramref name="into"/>.</summary>
    public void AddTo(LatencyCounts into)
    {
        if (Volatile.Read(ref _counts) is not { } counts)
            return;
        for (var bucket = 0; bucket < BucketCount; bucket++)
            into.Counts[bucket] += Volatile.Read(ref counts[bucket]);
    }

    internal static int BucketOf(long micros) => Buckets.IndexOf(Math.Min(micros, MicrosMax));

    /// <summary>The middle of a bucket, which halves the worst error.</summary>
    internal static long MiddleOf(int bucket)
    {
        var (first, last) = Buckets.EdgesOf(bucket);
        return (first + last + 1) / 2;
    }

    private long[] Allocate() => Interlocked.CompareExchange(ref _counts, new long[BucketCount], null) ?? _counts;
}

/// <summary>How latency histograms cut time: each power of two into 2^<paramref name="Bits"/> equal buckets, and below
/// that many microseconds each value has its own.</summary>
public readonly record struct LatencyBuckets(int Bits)
{
    private int AnOctave => 1 << Bits;

    public int IndexOf(long micros)
    {
        if (micros < AnOctave)
            return (int)Math.Max(micros, 0);
        var shift = BitOperations.Log2((ulong)micros) - Bits;
        return (shift << Bits) + (int)(micros >> shift);
    }

    /// <summary>First and last value of a bucket.</summary>
    public (long First, long Last) EdgesOf(int index)
    {
        var shift = Math.Max((index >> Bits) - 1, 0);
        var first = (long)(index - (shift << Bits)) << shift;
        return (first, first + (1L << shift) - 1);
    }
}
