using System.Buffers;
using System.Collections.Concurrent;
using FASTER.core;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;
using ShardStore.Storage.Segments;

namespace ShardStore.Storage.Faster;

/// <summary>Where FASTER's log pages go: numbered segment files, written in the background through the page cache and
/// made durable by <see cref="Sync"/>. FASTER's own device neither syncs directories nor tells its caller of a failed
/// write, so the first failure is kept here and every later use of the store throws it. FASTER's requests to delete
/// segments are not followed: the newest checkpoint may need them; <see cref="LogFiles.DeleteBelow"/> does it later.
/// Every read is verified against <see cref="Checksums"/>, so FASTER never sees a corrupt byte.</summary>
internal sealed class LogDevice(string directory, int pageBytes, SegmentFormat segments, StoreBudget budget)
    : StorageDeviceBase(Path.Combine(directory, "log"), Sector, -1)
{
    public const uint Sector = 512;

    /// <summary>Beyond this many unsynced bytes, each page goes to the disk at once. The kernel would otherwise write
    /// them back in one burst, ahead of the Raft log.</summary>
    private const long UnsyncedBytesMax = 64L << 20;

    /// <summary>While the stores exceed their memory by more than this, eviction must not wait for the disk.</summary>
    private const long ExcessBytesMax = 32L << 20;
    private readonly PageWriteQueue _writes = new();
    private readonly ConcurrentDictionary<int, bool> _dirty = new();
    private IOException? _failure;
    private StorageCorruptException? _corruptRead;
    private volatile bool _isWritingThrough;
    private long _unsyncedBytes;
    private ReadCache? _cache;
    private long _cacheKey;
    private Func<long> _head = () => 0;

    public LogFiles Files { get; } = new(directory, segments);

    public LogChecksums Checksums { get; } = new(pageBytes);

    /// <summary>FASTER was given zeros for a corrupt record, so the result of the owner's operation is invalid.
    /// </summary>
    public bool HasCorruptRead => _corruptRead is not null;

    public bool IsWritingThrough => _isWritingThrough;

    /// <summary>Records are read through the cache from now on. Bytes below <paramref name="head"/> are final.
    /// </summary>
    public void UseCache(ReadCache? cache, Func<long> head) =>
        (_cache, _cacheKey, _head) = (cache, cache?.NewLog() ?? 0, head);

    /// <summary>FASTER first asks for a record's header and then for the rest. Reading this much at once usually saves
    /// the second read.</summary>
    public int TypicalRecordBytes { get; set; }

    public void ThrowIfFailed()
    {
        if (Volatile.Read(ref _failure) is { } failure)
            throw new IOException($"{directory}: an earlier failure stopped this store: {failure.Message}", failure);
    }

    /// <summary>Exceptions must not cross FASTER, so the owner calls this after each operation that may read.</summary>
    public void ThrowIfReadWasCorrupt()
    {
        if (_corruptRead is not { } corruption)
            return;
        _corruptRead = null;
        throw corruption;
    }

    public bool HasFailed => Volatile.Read(ref _failure) is not null;

    public void Fail(IOException failure) => Interlocked.CompareExchange(ref _failure, failure, null);

    /// <summary>FASTER is always given a success. After a failed write it would never count later pages as flushed, and
    /// its checkpoints and allocations would wait for that forever. It may then evict a page that is not in its file,
    /// which is why a failed device reads nothing.</summary>
    public override void WriteAsync(nint sourceAddress, int segmentId, ulong destinationAddress,
        uint numBytesToWrite, DeviceIOCompletionCallback callback, object context)
    {
        _writes.Add(() =>
        {
            Write(sourceAddress, segmentId, (long)destinationAddress, (int)numBytesToWrite);
            callback(0, numBytesToWrite, context);
        });
    }

    /// <summary>Until the next <see cref="Sync"/>, sends each page to the disk at once, which leaves little to do
    /// for the next checkpoint.</summary>
    public void WriteThrough() => _isWritingThrough = true;

    /// <summary>Waits for the writes under way: they read FASTER's memory, which must not go before them.</summary>
    public void Drain() => _writes.WaitUntilEmpty();

    /// <summary>Reads at once: the caller, the store's own thread, waits for the record anyway.</summary>
    public override void ReadAsync(int segmentId, ulong sourceAddress, nint destinationAddress, uint readLength,
        DeviceIOCompletionCallback callback, object context)
    {
        long address = (segmentId * SegmentSize) + (long)sourceAddress;
        DiskRead read = new(address, destinationAddress, (int)readLength, callback, context);
        Complete(read);
    }

    /// <summary>For threads beside the store's own. A segment that has gone is no failure: its records have moved.
    /// Corruption cannot be distinguished from that here, so it is left to the owner to find.</summary>
    public bool TryReadBeside(long address, Span<byte> into, bool mayWait)
    {
        if (!mayWait)
            return TryReadCached(address, into);
        try
        {
            ReadRecord(address, into);
            return true;
        }
        catch (Exception failure) when (IsLeftToOwner(failure))
        {
            return false;
        }
    }

    /// <summary>Starts to read a record into the page cache, without waiting for it.</summary>
    public bool TryBeginRead(long address)
    {
        var (from, length) = BlocksOf(address, bytes: 1);
        try
        {
            Files.ReadAhead(from, (int)Math.Min(length, pageBytes - (from % pageBytes)));
            return true;
        }
        catch (Exception failure) when (IsLeftToOwner(failure))
        {
            return false;
        }
    }

    public override void RemoveSegmentAsync(int segment, AsyncCallback callback, IAsyncResult result) =>
        callback(result);

    public override long GetFileSize(int segment) => Files.ForWriting(segment).Length;

    /// <summary>Makes every write that has ended durable, with the names of new files.</summary>
    public void Sync()
    {
        ThrowIfFailed();
        Volatile.Write(ref _unsyncedBytes, 0);
        _isWritingThrough = false;
        try
        {
            foreach (int segment in _dirty.Keys)
            {
                if (_dirty.TryRemove(segment, out _))
                    LibC.SyncFileInPieces(Files.ForWriting(segment).Handle, Files.PathOf(segment));
            }
            Files.SyncDirectory();
        }
        catch (IOException failure)
        {
            Fail(failure);
            throw;
        }
    }

    /// <summary>Reads a page from its file. Only the bytes from the address on are needed.</summary>
    public void ReadPage(long from, Span<byte> page)
    {
        int skipped = (int)(from % pageBytes) & -LogChecksums.BlockBytes;
        ReadBlocks(from & -LogChecksums.BlockBytes, page[skipped..], page.Length - skipped);
    }

    /// <summary>Reads a few bytes through the cache.</summary>
    public void ReadRecord(long address, Span<byte> into)
    {
        if (TryReadCached(address, into))
            return;
        long final = _head();
        var (from, length) = BlocksOf(address, into.Length);
        int skipped = (int)(address - from);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(length);
        int intact = ReadBlocks(from, buffer.AsSpan(0, length), skipped + into.Length);
        int uncached = skipped & -ReadCache.BlockBytes;
        // Each further block would displace another one, and writing it misses the processor's cache.
        int recordEnd = (skipped + WantedFor(into.Length) + ReadCache.BlockBytes - 1) & -ReadCache.BlockBytes;
        int cachedEnd = (int)Math.Max(uncached, Math.Min(final - from, Math.Min(intact, recordEnd)));
        _cache?.Add(_cacheKey, from + uncached, buffer.AsSpan(uncached..cachedEnd));
        buffer.AsSpan(skipped, into.Length).CopyTo(into);
        ArrayPool<byte>.Shared.Return(buffer);
    }

    public override void Dispose() => Files.Dispose();

    private static bool IsLeftToOwner(Exception failure) =>
        failure is IOException or UnauthorizedAccessException or ObjectDisposedException or StorageCorruptException;

    /// <summary>The blocks that are read for some bytes at the start of a record.</summary>
    private (long From, int Length) BlocksOf(long address, int bytes)
    {
        const int blockBytes = LogChecksums.BlockBytes;
        int skipped = (int)(address % blockBytes);
        return (address - skipped, (skipped + WantedFor(bytes) + blockBytes - 1) & -blockBytes);
    }

    private int WantedFor(int bytes) => Math.Max(bytes, _cache is null ? 0 : TypicalRecordBytes + (int)Sector);

    private unsafe void Write(nint source, int segment, long offset, int length)
    {
        try
        {
            // FASTER may mark a record as superseded during the write, so the file and the checksums share one copy.
            byte[] copy = ArrayPool<byte>.Shared.Rent(length);
            new ReadOnlySpan<byte>((void*)source, length).CopyTo(copy);
            ContentHandle file = Files.ForWriting(segment);
            file.Write(offset, copy.AsSpan(0, length));
            if (!HasFailed)
                Checksums.Append((segment * SegmentSize) + offset, copy.AsSpan(0, length));
            ArrayPool<byte>.Shared.Return(copy);
            _dirty[segment] = true;
            if ((Interlocked.Add(ref _unsyncedBytes, length) > UnsyncedBytesMax || _isWritingThrough)
                && budget.FreeBytes > -ExcessBytesMax)
                LibC.WriteBack(Files.PathOf(segment), file.PositionOf(offset), length);
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            Fail(new IOException($"{Files.PathOf(segment)}: write of {length} bytes at {offset}: "
                + failure.Message, failure));
        }
    }

    private void Complete(DiskRead read) => read.Callback(TryRead(read) ? 0u : 1u, (uint)read.Length, read.Context);

    private bool TryRead(in DiskRead read)
    {
        try
        {
            ReadRecord(read.Address, read.Bytes);
            return true;
        }
        catch (StorageCorruptException corruption)
        {
            // Zeros are a record without a key or a predecessor, which ends FASTER's search.
            read.Bytes.Clear();
            _corruptRead = corruption;
            return true;
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            read.Bytes.Clear();
            var (segment, offset) = Math.DivRem(read.Address, SegmentSize);
            Fail(new IOException($"{Files.PathOf((int)segment)}: read of {read.Length} bytes at {offset}: "
                + failure.Message, failure));
            return false;
        }
    }

    /// <summary>FASTER guesses a record's length, so it may ask for bytes beyond the end of the page.</summary>
    private bool TryReadCached(long address, Span<byte> into)
    {
        int length = (int)Math.Min(into.Length, pageBytes - (address % pageBytes));
        into[length..].Clear();
        return _cache?.TryRead(_cacheKey, address, into[..length]) == true;
    }

    /// <summary>Reads whole blocks of one page, and returns how many bytes have been verified. The rest is filled with
    /// zeros: it has not been written, or is corrupt but lies beyond the bytes that are needed.</summary>
    private int ReadBlocks(long address, Span<byte> into, int needed)
    {
        ThrowIfFailed();
        WrittenPage page = Checksums.PageAt(address);
        int offset = (int)(address % pageBytes);
        if (offset >= page.Length)
            throw Corrupt(address, "a block that belongs to the log");
        Span<byte> written = into[..Math.Min(into.Length, page.Length - offset)];
        int intact = page.CountIntact(offset, written[..Files.Read(address, written)]);
        if (intact < Math.Min(needed, written.Length))
            throw Corrupt(address + intact, "a block with the checksum that it was written with");
        into[intact..].Clear();
        return intact;
    }

    private StorageCorruptException Corrupt(long address, string expected) =>
        new(Files.PathOf((int)(address / SegmentSize)), address % SegmentSize, expected);
}

/// <summary>What FASTER wants read, and where it waits for it.</summary>
internal readonly record struct DiskRead(
    long Address, nint Target, int Length, DeviceIOCompletionCallback Callback, object Context)
{
    public unsafe Span<byte> Bytes => new((void*)Target, Length);
}
