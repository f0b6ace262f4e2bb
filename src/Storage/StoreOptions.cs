using System.Numerics;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Faster;

namespace ShardStore.Storage;

/// <summary>Sizes of the stores of one engine.</summary>
public sealed record StoreOptions
{
    public const long IndexBytesMax = HashIndex.TableBytesMax;

    /// <summary>Memory of all stores together: log pages, hash indexes and the read cache. Unit: bytes. By default,
    /// only <see cref="MemoryBytes"/> limits it. Range 1 MiB to 1 PiB.</summary>
    public long TotalMemoryBytes { get; init; } = 1L << 50;

    /// <summary>The part of <see cref="TotalMemoryBytes"/> that may cache records from disk. Unit: bytes. Default 0.
    /// Range 0 to 16 GiB.</summary>
    public long ReadCacheBytes { get; init; }

    /// <summary>The most of its log that one store keeps in memory. Older records are read from disk. Unit: bytes,
    /// power of 2. Default 32 MiB, taken page by page as the log grows. Range 8 pages to 64 GiB.</summary>
    public long MemoryBytes { get; init; } = 32L << 20;

    /// <summary>Page of the log: what is flushed and checked at once. Unit: bytes, power of 2. Default 256 KiB: holds
    /// the longest key together with a part of a value. Range 256 KiB to 32 MiB. An existing store keeps its own.
    /// </summary>
    public int PageBytes { get; init; } = 256 << 10;

    /// <summary>File of the log: the unit in which dead space is given back. Unit: bytes, power of 2. Default 8 MiB.
    /// Range one page to 1 GiB. An existing store keeps its own.</summary>
    public long SegmentBytes { get; init; } = 8L << 20;

    /// <summary>Initial size of the hash index, which grows with the number of keys. Unit: bytes, power of 2. Default
    /// 64 KiB, enough for 5,000 keys. Range 64 KiB to 4 GiB.</summary>
    public long IndexBytes { get; init; } = 64L << 10;

    /// <summary>Dead bytes a log may hold before live records are moved to its end, beside as many again as its live
    /// ones take. Unit: bytes. Default 8 MiB. Range 64 KiB to 1 TiB.</summary>
    public long CompactionSlackBytes { get; init; } = 8L << 20;

    /// <summary>The same for all stores together, although each may hold one page. Unit: bytes. Default 64 MiB.
    /// </summary>
    internal long TotalSlackBytes { get; init; } = 64L << 20;

    /// <summary>The stores will not be opened after a crash, so the segments that they receive are not synced.
    /// </summary>
    public bool IsTemporary { get; init; }

    /// <summary>The key with which all files are encrypted, or null if none is.</summary>
    public EncryptionKey? Key { get; init; }

    /// <summary>Whether cold segments are compressed.</summary>
    public bool MaySeal { get; init; }

    /// <summary>Receives the directory of a log whose segment could not be sealed, on a background thread. It is not
    /// called again for that log until a segment has been sealed.</summary>
    public Action<string, Exception>? OnSealingFailed { get; init; }

    /// <summary>While fewer stores are open, an empty one is opened at once, so that the first writes to a cluster of
    /// the usual size do not wait for that. Any further ones are <see cref="LazyStore"/>s. Default 64.</summary>
    internal int EagerStoresMax { get; init; } = 64;

    /// <summary>If more of a log is on disk, a scan of the keys reads that part in order instead of key by key. Unit:
    /// bytes. Default 16 MiB.</summary>
    internal long ScanRandomReadBytesMax { get; init; } = 16L << 20;

    internal StoreOptions Checked()
    {
        InRange(nameof(TotalMemoryBytes), TotalMemoryBytes, 1 << 20, 1L << 50);
        InRange(nameof(ReadCacheBytes), ReadCacheBytes, 0, 16L << 30);
        PowerOfTwo(nameof(PageBytes), PageBytes, 256 << 10, 32 << 20);
        PowerOfTwo(nameof(MemoryBytes), MemoryBytes, 8L * PageBytes, 64L << 30);
        PowerOfTwo(nameof(SegmentBytes), SegmentBytes, PageBytes, 1L << 30);
        PowerOfTwo(nameof(IndexBytes), IndexBytes, 64 << 10, IndexBytesMax);
        InRange(nameof(CompactionSlackBytes), CompactionSlackBytes, 64 << 10, 1L << 40);
        return this;
    }

    private static void PowerOfTwo(string name, long value, long min, long max)
    {
        InRange(name, value, min, max);
        if (!BitOperations.IsPow2(value))
            throw new ArgumentException($"{name} {value}: must be a power of 2 from {min} to {max} bytes");
    }

    private static void InRange(string name, long value, long min, long max)
    {
        if (value < min || value > max)
            throw new ArgumentOutOfRangeException(name, $"{name} {value}: must be {min} to {max} bytes");
    }
}
