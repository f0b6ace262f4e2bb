using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;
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

    /// <summary>96 MiB with the origins.</summary>
    private const int EntriesMax = 1 << 23;

    /// <summary>512 KiB.</summary>
    private const int RecentEntries = 1 << 16;

    private const int InitialCounter = 5;
    private const int CounterShift = 40;
    private const int TagShift = 48;
    private const ulong HasOrigin = 1UL << (CounterShift - 1);
    private const ulong TimeMask = HasOrigin - 1;
    private const int SlotMask = HashSlot.Count - 1;
    private const uint DatabaseSalt = 0x9E3779B1;

    private readonly int[] _swappedWith = [.. Enumerable.Range(0, Databases.CountMax)];

    private volatile ulong[] _entries = [];

    // What another node needs of each entry: the key's hash, with its slot in place of the lowest bits, which the
    // position shows even in the smallest table. It is empty unless the policy uses the table.
    private volatile uint[] _origins = [];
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

    /// <summary>The number of positions for <see cref="Export"/>.</summary>
    internal int ExportableCount => _origins.Length;

    /// <summary>A key keeps the entry that it had before the swap until it is used again.</summary>
    public void NoteSwap(int one, int other) => (_swappedWith[one], _swappedWith[other]) = (other, one);

    /// <summary>For the policies that do not need the table. It then serves only OBJECT IDLETIME.</summary>
    public void KeepRecentOnly()
    {
        if (_entries.Length != RecentEntries)
            (_completeSinceMs, _entries) = (NowMs, new ulong[RecentEntries]);
        else if (_origins.Length > 0)
            _entries = Array.ConvertAll(_entries, static entry => entry & ~HasOrigin);
        _origins = [];
    }

    /// <summary>Keys may have arrived without being written here, as they do in a checkpoint.</summary>
    public void NoteUnseenKeys() => _completeSinceMs = NowMs;

    /// <summary>Doubling copies each bucket to both of its successors, where the misplaced entries age away.</summary>
    public void Reserve(long keys)
    {
        var old = _entries;
        var size = BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(2 * keys, EntriesMin, EntriesMax));
        if (size <= _origins.Length)
            return;
        if (old.Length == 0)
            NoteUnseenKeys();
        var length = Math.Max((int)size, old.Length);
        _origins = Repeated(_origins, length);
        _entries = Repeated(old, length);
    }

    public static uint ChecksumOf(int database, ReadOnlySpan<byte> key) =>
        Crc32C.Compute(key) + ((uint)database * DatabaseSalt);

    /// <summary>Starts to load a key's bucket, which may span two cache lines.</summary>
    public unsafe void Prefetch(int database, ReadOnlySpan<byte> key) =>
        CpuCache.Prefetch(Unsafe.AsPointer(ref MemoryMarshal.GetReference(BucketOf(database, key, out _))), lines: 2);

    public void Touch(int database, ReadOnlySpan<byte> key) =>
        Touch(ChecksumOf(database, key), key, oncePerTick: false);

    /// <summary>The key is empty if only its checksum is known.</summary>
    public void Touch(uint checksum, ReadOnlySpan<byte> key, bool oncePerTick)
    {
        var hash = Mix(checksum);
        if (BucketOf(hash, out var tag) is not { IsEmpty: false } bucket)
            return;
        var place = PlaceOf(bucket, tag);
        if (oncePerTick && place >= 0 && IdleMsOf(bucket[place]) == 0)
            return;
        var counter = place < 0 ? InitialCounter : Incremented(CounterOf(bucket[place]), tag);
        (var origin, place) = place < 0 ? (0, OldestOf(bucket)) : (bucket[place] & HasOrigin, place);
        if (_origins.Length > 0 && origin == 0 && !key.IsEmpty)
            origin = SetOrigin(hash, place, HashSlot.Of(key));
        bucket[place] = EntryOf(tag, counter, NowMs) | origin;
    }

    public void Forget(int database, ReadOnlySpan<byte> key)
    {
        var bucket = BucketOf(database, key, out var tag);
        if (PlaceOf(bucket, tag) is >= 0 and var place)
            bucket[place] &= TimeMask;
    }

    public (long IdleMs, int Counter)? Find(int database, ReadOnlySpan<byte> key) =>
        FindIn(database, key) ?? FindIn(_swappedWith[database], key);

    /// <summary>A key that the table has forgotten has been idle for longer than all others of its bucket.</summary>
    public long IdleMsAtLeast(int database, ReadOnlySpan<byte> key)
    {
        if (Find(database, key) is { } use)
            return use.IdleMs;
        var idleMs = 0L;
        foreach (var entry in BucketOf(database, key, out _))
            idleMs = Math.Max(idleMs, IdleMsOf(entry));
        return Math.Min(idleMs, NowMs - _completeSinceMs);
    }

    /// <summary>Returns null for a free or misplaced entry. Only for the thread that sets the size.</summary>
    internal KeyUse? Export(int position)
    {
        var (entry, origin) = (_entries[position], _origins[position]);
        var hash = (entry >> TagShift << TagShift) | (origin & ~(uint)SlotMask) | (uint)(position & SlotMask);
        return (entry & HasOrigin) == 0 || ((int)hash & (_entries.Length - 1)) != position ? null
            : new KeyUse(hash, (int)origin & SlotMask, IdleMsOf(entry), CounterOf(entry));
    }

    /// <summary>Keeps the later time and the higher counter, so it does no harm to import an entry again.</summary>
    internal void Import(KeyUse use)
    {
        if (BucketOf(use.Hash, out var tag) is not { IsEmpty: false } bucket)
            return;
        var (place, idleMs, counter) = (PlaceOf(bucket, tag), Math.Clamp(use.IdleMs, 0, NowMs), use.Counter);
        if (place >= 0)
        {
            idleMs = Math.Min(idleMs, IdleMsOf(bucket[place]));
            counter = Math.Max(counter, CounterOf(bucket[place]));
        }
        else if (bucket[place = OldestOf(bucket)] >> TagShift != 0 && IdleMsOf(bucket[place]) < idleMs)
        {
            return;
        }
        var undecayed = counter == 0 ? 0 : (int)Math.Min(byte.MaxValue, counter + DecayOf(idleMs));
        bucket[place] = EntryOf(tag, undecayed, NowMs - idleMs) | SetOrigin(use.Hash, place, use.Slot);
    }

    private static ulong EntryOf(ulong tag, int counter, long timeMs) =>
        (tag << TagShift) | ((ulong)counter << CounterShift) | ((ulong)timeMs & TimeMask);

    private static T[] Repeated<T>(T[] old, int length)
    {
        var grown = new T[length];
        for (var at = 0; old.Length > 0 && at < length; at += old.Length)
            old.CopyTo(grown, at);
        return grown;
    }

    private static ulong Mix(ulong value)
    {
        value *= 0x9E3779B97F4A7C15;
        value = (value ^ (value >> 32)) * 0xD6E8FEB86659FD93;
        return value ^ (value >> 32);
    }

    private static int PlaceOf(Span<ulong> bucket, ulong tag) =>
        bucket.IsEmpty ? -1 : IndexOf(Half(bucket, 0) >> TagShift, Half(bucket, 1) >> TagShift, tag);

    /// <summary>A free entry has no tag, and counts as the oldest.</summary>
    private static int OldestOf(Span<ulong> bucket)
    {
        if (PlaceOf(bucket, tag: 0) is >= 0 and var free)
            return free;
        var (low, high) = (Half(bucket, 0) & Vector256.Create(TimeMask), Half(bucket, 1) & Vector256.Create(TimeMask));
        var four = Vector256.Min(low, high);
        var two = Vector128.Min(four.GetLower(), four.GetUpper());
        return IndexOf(low, high, Math.Min(two[0], two[1]));
    }

    /// <summary>A bucket is searched as vectors, because the branches of a loop would be unpredictable. A single vector
    /// of 512 bits would lower the clock rate of some Xeon processors.</summary>
    private static Vector256<ulong> Half(Span<ulong> bucket, int half) =>
        Vector256.Create<ulong>(bucket[(half * Ways / 2)..]);

    private static int IndexOf(Vector256<ulong> low, Vector256<ulong> high, ulong value)
    {
        var matches = Vector256.Equals(low, Vector256.Create(value)).ExtractMostSignificantBits()
            | (Vector256.Equals(high, Vector256.Create(value)).ExtractMostSignificantBits() << (Ways / 2));
        return matches == 0 ? -1 : BitOperations.TrailingZeroCount(matches);
    }

    /// <summary>Returns the flag for the entry.</summary>
    private ulong SetOrigin(ulong hash, int place, int slot)
    {
        if (_origins is not { Length: > 0 } origins)
            return 0;
        origins[((int)hash & (origins.Length - Ways)) + place] = ((uint)hash & ~(uint)SlotMask) | (uint)slot;
        return HasOrigin;
    }

    private (long IdleMs, int Counter)? FindIn(int database, ReadOnlySpan<byte> key)
    {
        var bucket = BucketOf(database, key, out var tag);
        return PlaceOf(bucket, tag) is >= 0 and var place ? (IdleMsOf(bucket[place]), CounterOf(bucket[place])) : null;
    }

    private Span<ulong> BucketOf(int database, ReadOnlySpan<byte> key, out ulong tag) =>
        BucketOf(Mix(ChecksumOf(database, key)), out tag);

    private Span<ulong> BucketOf(ulong hash, out ulong tag)
    {
        tag = 0;
        if (_entries is not { Length: > 0 } entries)
            return [];
        tag = Math.Max(1, hash >> TagShift);
        return entries.AsSpan((int)hash & (entries.Length - Ways), Ways);
    }

    private long IdleMsOf(ulong entry) => Math.Max(0, NowMs - (long)(entry & TimeMask));

    private long DecayOf(long idleMs) => limit.LfuDecayMinutes is > 0 and var period ? idleMs / (period * 60_000L) : 0;

    private int CounterOf(ulong entry) => (int)Math.Max(0, (byte)(entry >> CounterShift) - DecayOf(IdleMsOf(entry)));

    private int Incremented(int counter, ulong tag)
    {
        if (!IsByFrequency || counter == byte.MaxValue)
            return counter;
        var odds = ((ulong)Math.Max(0, counter - InitialCounter) * (ulong)limit.LfuLogFactor) + 1;
        return Mix(++_draws + tag) % odds == 0 ? counter + 1 : counter;
    }
}

/// <summary>An entry in a form that fits a table of any size, on a node with any clock.</summary>
internal readonly record struct KeyUse(ulong Hash, int Slot, long IdleMs, int Counter);
