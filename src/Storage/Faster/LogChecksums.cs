using ShardStore.Storage.Files;

namespace ShardStore.Storage.Faster;

/// <summary>The checksums of everything that a log has in its files. They are computed from the bytes that are handed
/// to the disk, or taken from a page or hints that match the manifest. A record's own checksum is not enough to verify
/// a read: it covers neither the link to the previous record nor the tombstone flag, and a lookup skips a record whose
/// key has changed.
/// <para>For each block, this keeps the CRC32C of its page up to the end of that block. Two adjacent values verify a
/// block, and the last one is the page's checksum for a manifest. Thread-safe.</para></summary>
internal sealed class LogChecksums(int pageBytes)
{
    public const int BlockBytes = 4096;

    private readonly Dictionary<long, WrittenPage> _pages = [];
    private readonly Lock _lock = new();

    /// <summary>The end of the newest checkpoint, and the checksum of its last page up to there.</summary>
    private (long Address, uint Crc) _checkpointEnd;

    /// <summary>The memory that the checksums take.</summary>
    public long Bytes
    {
        get
        {
            lock (_lock)
                return (long)_pages.Count * (pageBytes / BlockBytes) * sizeof(uint);
        }
    }

    /// <summary>Its length is 0 if the page has not been written, or has been dropped.</summary>
    public WrittenPage PageAt(long address)
    {
        lock (_lock)
            return _pages.GetValueOrDefault(address / pageBytes);
    }

    /// <summary>Adds bytes of one page, and returns the page's checksum so far. One thread calls it at a time.
    /// </summary>
    public uint Append(long address, ReadOnlySpan<byte> bytes)
    {
        var (blockCrcs, length, crc) = PageAt(address);
        Invariant.Check(length == address % pageBytes, "a log page is written in order, and only once");
        blockCrcs ??= new uint[pageBytes / BlockBytes];
        uint before = crc;
        for (ReadOnlySpan<byte> rest = bytes; !rest.IsEmpty;)
        {
            int count = Math.Min(rest.Length, BlockBytes - (length % BlockBytes));
            blockCrcs[length / BlockBytes] = crc = Crc32C.Compute(rest[..count], crc);
            length += count;
            rest = rest[count..];
        }
        lock (_lock)
        {
            _pages[address / pageBytes] = new WrittenPage(blockCrcs, length, crc);
            if (_checkpointEnd.Address - address is var covered and > 0 && covered <= bytes.Length)
                _checkpointEnd.Crc = covered == bytes.Length ? crc : Crc32C.Compute(bytes[..(int)covered], before);
        }
        return crc;
    }

    /// <summary>Adds a full page whose checksums are known.</summary>
    public void AddPage(long address, uint[] blockCrcs)
    {
        lock (_lock)
            _pages[address / pageBytes] = new WrittenPage(blockCrcs, pageBytes, blockCrcs[^1]);
    }

    /// <summary>Must be called while the log still ends there, because its last page continues to grow.</summary>
    public void BeginCheckpoint(long tail)
    {
        lock (_lock)
            _checkpointEnd = (tail, PageAt(tail - 1).Crc);
    }

    /// <summary>The checksums of the pages of that checkpoint, once they have been written.</summary>
    public uint[] OfCheckpoint(long firstByte, long tail)
    {
        uint[] crcs = new uint[(tail - firstByte + pageBytes - 1) / pageBytes];
        for (long index = 0, start = firstByte; start < tail; index++, start += pageBytes)
        {
            lock (_lock)
            {
                WrittenPage page = PageAt(start);
                Invariant.Check(page.Length >= Math.Min(pageBytes, tail - start), "a checkpoint's pages are written");
                crcs[index] = start + pageBytes <= tail ? page.Crc : _checkpointEnd.Crc;
            }
        }
        return crcs;
    }

    public void DropBelow(long address)
    {
        lock (_lock)
        {
            for (long page = (address / pageBytes) - 1; _pages.Remove(page);)
                page--;
        }
    }
}

/// <summary>The part of a page that had been written at some moment. It stays valid while the page grows.</summary>
internal readonly record struct WrittenPage(uint[]? BlockCrcs, int Length, uint Crc)
{
    /// <summary>Returns how many of the bytes precede the first corrupt block. They must begin with a block, and end
    /// with a block or at <see cref="Length"/>.</summary>
    public int CountIntact(int offset, ReadOnlySpan<byte> bytes)
    {
        const int blockBytes = LogChecksums.BlockBytes;
        uint crc = offset == 0 ? 0 : BlockCrcs![(offset / blockBytes) - 1];
        for (int at = 0; at < bytes.Length; at += blockBytes)
        {
            int end = Math.Min(bytes.Length, at + blockBytes);
            crc = Crc32C.Compute(bytes[at..end], crc);
            if (crc != (offset + end == Length ? Crc : BlockCrcs![(offset + at) / blockBytes]))
                return at;
        }
        return bytes.Length;
    }
}
