using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ShardStore.Node.Shards.Requests;
using ShardStore.Storage;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Coordination.Eviction;

/// <summary>Remembers when and how often the keys of a node were used, because reads never reach the log. An entry has
/// 16 bits of the key's hash, Redis's logarithmic LFU counter and a time. A full bucket forgets its oldest entry. Any
/// thread may use it without a lock, since a lost update only makes eviction slightly less exact.</summary>
public sealed class AccessTable(MemoryLimit limit)
{
    private const int Ways = 8;
    private const int EntriesMin = 1 << 14;

    /// <summary>64 MiB.</summary>
    private const int EntriesMax = 1 << 23;

    /// <summary>512 KiB.</summary>
    private const int RecentEntries = 1 << 16;

    private const int InitialCounter = 5;
    private const int CounterShift = 40;
    private const int TagShift = 48;
    private const ulong TimeMask = (1UL << CounterShift) - 1;

    private volatile ulong[] _entries = [];
    private ulong _draws;

    /// <summary>A key that is not in the table may have been used elsewhere until this time.</summary>
    private long _completeSinceMs;

    public bool IsOn => _entries.Length > 0;

    /// <summary>Eviction depends on the reads.</summary>
    public bool CountsReads => IsOn && (IsByFrequency || limit.Policy.Order == EvictionOrder.LeastRecentlyUsed);

    public bool RecordsReads => IsOn && limit.Policy.Order != EvictionOrder.LeastRecentlyModified;

    public bool IsByFrequency => limit.Policy.Order == EvictionOrder.LeastFrequentlyUsed;

    /// <summary>Monotonic, and updated at each tick.</summary>
    public long NowMs { get; set; }

    /// <summary>For the policies that do not need the table. It then serves only OBJECT IDLETIME.</summary>
    public void KeepRecentOnly()
    {
        if (_entries.Length != RecentEntries)
            (_completeSinceMs, _entries) = (NowMs, new ulong[RecentEntries]);
    }

    /// <summary>Keys may have arrived without being written here, as they do in a checkpoint.</summary>
    public void NoteUnseenKeys() => _completeSinceMs = NowMs;

    /// <summary>Doubling copies each bucket to both of its successors, where the misplaced entries age away.</summary>
    public void Reserve(long keys)
    {
        var old = _entries;
        var size = BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(2 * keys, EntriesMin, EntriesMax));
        if (size <= old.Length)
            return;
        if (old.Length == 0)
            NoteUnseenKeys();
        var grown = new ulong[size];
        for (var at = 0; old.Length > 0 && at < size; at += old.Length)
            old.CopyTo(grown, at);
        _entries = grown;
    }

    public static uint ChecksumOf(ReadOnlySpan<byte> key) => Crc32C.Compute(key);

    /// <summary>Starts to load a key's bucket, which may span two cache lines.</summary>
    public unsafe void Prefetch(ReadOnlySpan<byte> key) =>
        CpuCache.Prefetch(Unsafe.AsPointer(ref MemoryMarshal.GetReference(BucketOf(key, out _))), lines: 2);

    public void Touch(ReadOnlySpan<byte> key)
    {
        if (IsOn)
            Touch(ChecksumOf(key), oncePerTick: false);
    }

    public void Touch(uint checksum, bool oncePerTick)
    {
        if (BucketOf(checksum, out var tag) is not { IsEmpty: false } bucket)
            return;
        var place = PlaceOf(bucket, tag);
        if (oncePerTick && place >= 0 && IdleMsOf(bucket[place]) == 0)
            return;
        var counter = place < 0 ? InitialCounter : Incremented(CounterOf(bucket[place]), tag);
        bucket[place < 0 ? OldestOf(bucket) : place] =
            (tag << TagShift) | ((ulong)counter << CounterShift) | ((ulong)NowMs & TimeMask);
    }

    public void Forget(ReadOnlySpan<byte> key)
    {
        var bucket = BucketOf(key, out var tag);
        if (PlaceOf(bucket, tag) is >= 0 and var place)
            bucket[place] &= TimeMask;
    }

    public (long IdleMs, int Counter)? Find(ReadOnlySpan<byte> key)
    {
        var bucket = BucketOf(key, out var tag);
        return PlaceOf(bucket, tag) is >= 0 and var place ? (IdleMsOf(bucket[place]), CounterOf(bucket[place])) : null;
    }

    /// <summary>A key that the table has forgotten has been idle for longer than all others of its bucket.</summary>
    public long IdleMsAtLeast(ReadOnlySpan<byte> key)
    {
        var bucket = BucketOf(key, out var tag);
        if (PlaceOf(bucket, tag) is >= 0 and var place)
            return IdleMsOf(bucket[place]);
        var idleMs = 0L;
        foreach (var entry in bucket)
            idleMs = Math.Max(idleMs, IdleMsOf(entry));
        return Math.Min(idleMs, NowMs - _completeSinceMs);
    }

    private static ulong Mix(ulong value)
    {
        value *= 0x9E3779B97F4A7C15;
        value = (value ^ (value >> 32)) * 0xD6E8FEB86659FD93;
        return value ^ (value >> 32);
    }

    private static int PlaceOf(Span<ulong> bucket, ulong tag)
    {
        for (var place = 0; place < bucket.Length; place++)
        {
            if (bucket[place] >> TagShift == tag)
                return place;
        }
        return -1;
    }

    /// <summary>A free entry has no tag, and counts as the oldest.</summary>
    private static int OldestOf(Span<ulong> bucket)
    {
        if (PlaceOf(bucket, tag: 0) is >= 0 and var free)
            return free;
        var oldest = 0;
        for (var place = 1; place < bucket.Length; place++)
            oldest = (bucket[place] & TimeMask) < (bucket[oldest] & TimeMask) ? place : oldest;
        return oldest;
    }

    private Span<ulong> BucketOf(ReadOnlySpan<byte> key, out ulong tag) =>
        BucketOf(IsOn ? ChecksumOf(key) : 0, out tag);

    private Span<ulong> BucketOf(uint checksum, out ulong tag)
    {
        tag = 0;
        if (_entries is not { Length: > 0 } entries)
            return [];
        var hash = Mix(checksum);
        tag = Math.Max(1, hash >> TagShift);
        return entries.AsSpan((int)hash & (entries.Length - Ways), Ways);
    }

    private long IdleMsOf(ulong entry) => Math.Max(0, NowMs - (long)(entry & TimeMask));

    private int CounterOf(ulong entry)
    {
        var periods = limit.LfuDecayMinutes is > 0 and var minutes ? IdleMsOf(entry) / (minutes * 60_000L) : 0;
        return (int)Math.Max(0, (byte)(entry >> CounterShift) - periods);
    }

    private int Incremented(int counter, ulong tag)
    {
        if (!IsByFrequency || counter == byte.MaxValue)
            return counter;
        var odds = ((ulong)Math.Max(0, counter - InitialCounter) * (ulong)limit.LfuLogFactor) + 1;
        return Mix(++_draws + tag) % odds == 0 ? counter + 1 : counter;
    }
}
