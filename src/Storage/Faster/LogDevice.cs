using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using FASTER.core;
using Microsoft.Win32.SafeHandles;
using ShardStore.Storage.Files;

namespace ShardStore.Storage.Faster;

/// <summary>Where FASTER's log pages go: numbered segment files, written in the background through the page cache and
/// made durable by <see cref="Sync"/>. FASTER's own device neither syncs directories nor tells its caller of a failed
/// write, so the first failure is kept here and every later use of the store throws it. FASTER's requests to delete
/// segments are not followed: the newest checkpoint may need them; <see cref="DeleteBelow"/> does it when told.
/// Every read is verified against <see cref="Checksums"/>, so FASTER never sees a corrupt byte.</summary>
internal sealed class LogDevice(string directory, int pageBytes, StoreBudget budget)
    : StorageDeviceBase(Path.Combine(directory, "log"), Sector, -1)
{
    public const uint Sector = 512;

    /// <summary>Beyond this many unsynced bytes, each page goes to the disk at once. The kernel would otherwise write
    /// them back in one burst, ahead of the Raft log.</summary>
    private const long UnsyncedBytesMax = 64L << 20;

    /// <summary>While the stores exceed their memory by more than this, eviction must not wait for the disk.</summary>
    private const long ExcessBytesMax = 32L << 20;
    private readonly PageWriteQueue _writes = new();
    private readonly ConcurrentDictionary<int, SafeFileHandle> _segments = new();
    private readonly ConcurrentDictionary<int, bool> _dirty = new();
    private readonly Lock _creating = new();
    private IOException? _failure;
    private StorageCorruptException? _corruptRead;
    private volatile bool _directoryDirty = true;
    private volatile bool _isWritingThrough;
    private bool _disposed;
    private long _unsyncedBytes;
    private ReadCache? _cache;
    private long _cacheKey;
    private Func<long> _head = () => 0;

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

    /// <summary>Reads at once: the caller, the store's own thread, waits for the record anyway. A reader does so a
    /// little later.</summary>
    public override void ReadAsync(int segmentId, ulong sourceAddress, nint destinationAddress, uint readLength,
        DeviceIOCompletionCallback callback, object context)
    {
        DiskRead read = new(segmentId, (long)sourceAddress, destinationAddress, (int)readLength, callback, context);
        if (DeferredRead.Current is not { } reader)
            Complete(read);
        else
            reader.Keep(read);
    }

    /// <summary>For threads beside the store's own. A segment that has gone is no failure: its records have moved.
    /// Corruption cannot be distinguished from that here, so it is left to the owner to find.</summary>
    public bool TryReadBeside(in DiskRead read, bool mayWait)
    {
        if (!mayWait)
            return TryReadCached(AddressOf(read), read.Bytes);
        try
        {
            ReadRecord(AddressOf(read), read.Bytes);
            return true;
        }
        catch (Exception failure) when (failure
            is IOException or UnauthorizedAccessException or ObjectDisposedException or StorageCorruptException)
        {
            return false;
        }
    }

    public override void RemoveSegmentAsync(int segment, AsyncCallback callback, IAsyncResult result) =>
        callback(result);

    public override long GetFileSize(int segment) => RandomAccess.GetLength(Open(segment));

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
                    LibC.SyncFileInPieces(Open(segment), PathOf(directory, segment));
            }
            if (!_directoryDirty)
                return;
            _directoryDirty = false;
            LibC.SyncDirectory(directory);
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
        const int blockBytes = LogChecksums.BlockBytes;
        if (TryReadCached(address, into))
            return;
        long final = _head();
        int skipped = (int)(address % blockBytes);
        long from = address - skipped;
        int wanted = Math.Max(into.Length, _cache is null ? 0 : TypicalRecordBytes + (int)Sector);
        int length = (skipped + wanted + blockBytes - 1) & -blockBytes;
        byte[] buffer = ArrayPool<byte>.Shared.Rent(length);
        int intact = ReadBlocks(from, buffer.AsSpan(0, length), skipped + into.Length);
        int uncached = skipped & -ReadCache.BlockBytes;
        int cachedEnd = (int)Math.Max(uncached, Math.Min(final - from, intact));
        _cache?.Add(_cacheKey, from + uncached, buffer.AsSpan(uncached..cachedEnd));
        buffer.AsSpan(skipped, into.Length).CopyTo(into);
        ArrayPool<byte>.Shared.Return(buffer);
    }

    public void DeleteBelow(int segment)
    {
        foreach (int each in SegmentsOf(directory))
        {
            if (each < segment)
                Delete(each);
        }
    }

    /// <summary>Frees the disk space of a segment's bytes below an address, in the background.</summary>
    public void PunchBelow(long address)
    {
        long length = address % SegmentSize;
        if (length == 0 || LibC.TryOpenForWriting(PathOf(directory, (int)(address / SegmentSize))) is not { } file)
            return;
        Reclaimer.Queue(() =>
        {
            using (file)
                LibC.PunchHole(file, length);
        });
    }

    public override void Dispose()
    {
        lock (_creating)
        {
            _disposed = true;
            foreach (SafeFileHandle segment in _segments.Values)
                segment.Dispose();
            _segments.Clear();
        }
    }

    public static string PathOf(string directory, int segment) =>
        Path.Combine(directory, "log." + segment.ToString("D8", CultureInfo.InvariantCulture));

    public static IEnumerable<int> SegmentsOf(string directory)
    {
        foreach (string path in Directory.GetFiles(directory, "log.*"))
        {
            if (int.TryParse(Path.GetExtension(path.AsSpan())[1..], CultureInfo.InvariantCulture, out int segment))
                yield return segment;
        }
    }

    private void Delete(int segment)
    {
        lock (_creating)
        {
            if (_segments.TryRemove(segment, out SafeFileHandle? open))
                open.Dispose();
            DiskFileSystem.Unlink(PathOf(directory, segment));
        }
    }

    private SafeFileHandle Open(int segment, FileMode mode = FileMode.OpenOrCreate) =>
        _segments.TryGetValue(segment, out SafeFileHandle? open) ? open : OpenNew(segment, mode);

    private SafeFileHandle OpenNew(int segment, FileMode mode)
    {
        lock (_creating)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            if (_segments.TryGetValue(segment, out SafeFileHandle? open))
                return open;
            _directoryDirty = true;
            return _segments[segment] = File.OpenHandle(PathOf(directory, segment), mode, FileAccess.ReadWrite,
                FileShare.ReadWrite | FileShare.Delete);
        }
    }

    private unsafe void Write(nint source, int segment, long offset, int length)
    {
        try
        {
            // FASTER may mark a record as superseded during the write, so the file and the checksums share one copy.
            byte[] copy = ArrayPool<byte>.Shared.Rent(length);
            new ReadOnlySpan<byte>((void*)source, length).CopyTo(copy);
            RandomAccess.Write(Open(segment), copy.AsSpan(0, length), offset);
            if (!HasFailed)
                Checksums.Append((segment * SegmentSize) + offset, copy.AsSpan(0, length));
            ArrayPool<byte>.Shared.Return(copy);
            _dirty[segment] = true;
            if ((Interlocked.Add(ref _unsyncedBytes, length) > UnsyncedBytesMax || _isWritingThrough)
                && budget.FreeBytes > -ExcessBytesMax)
                LibC.WriteBack(PathOf(directory, segment), offset, length);
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or ObjectDisposedException)
        {
            Fail(new IOException($"{PathOf(directory, segment)}: write of {length} bytes at {offset}: "
                + failure.Message, failure));
        }
    }

    private void Complete(DiskRead read) => read.Callback(TryRead(read) ? 0u : 1u, (uint)read.Length, read.Context);

    private bool TryRead(in DiskRead read)
    {
        try
        {
            ReadRecord(AddressOf(read), read.Bytes);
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
            Fail(new IOException($"{PathOf(directory, read.Segment)}: read of {read.Length} bytes at {read.Offset}: "
                + failure.Message, failure));
            return false;
        }
    }

    private long AddressOf(in DiskRead read) => (read.Segment * SegmentSize) + read.Offset;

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
        int intact = page.CountIntact(offset, written[..ReadFile(address, written)]);
        if (intact < Math.Min(needed, written.Length))
            throw Corrupt(address + intact, "a block with the checksum that it was written with");
        into[intact..].Clear();
        return intact;
    }

    /// <summary>Returns the number of bytes that the file had.</summary>
    private int ReadFile(long address, Span<byte> into)
    {
        SafeFileHandle? file = null;
        try
        {
            file = Open((int)(address / SegmentSize), FileMode.Open);
            int filled = 0;
            while (filled < into.Length
                && RandomAccess.Read(file, into[filled..], (address % SegmentSize) + filled) is var got and not 0)
                filled += got;
            return filled;
        }
        // An unreadable sector or a missing file needs the same repair as a wrong byte. A lack of handles does not.
        catch (IOException failure) when (file is not null || failure is FileNotFoundException)
        {
            throw Corrupt(address, $"a successful read: {failure.Message}");
        }
    }

    private StorageCorruptException Corrupt(long address, string expected) =>
        new(PathOf(directory, (int)(address / SegmentSize)), address % SegmentSize, expected);
}

/// <summary>What FASTER wants read, and where it waits for it.</summary>
internal readonly record struct DiskRead(
    int Segment, long Offset, nint Target, int Length, DeviceIOCompletionCallback Callback, object Context)
{
    public unsafe Span<byte> Bytes => new((void*)Target, Length);
}
