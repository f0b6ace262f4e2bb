using System.Buffers;
using ShardStore.Storage.Background;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;
using ShardStore.Storage.Segments;
using ShardStore.Storage.Space;

namespace ShardStore.Storage.Faster;

/// <summary>Seals the cold segments of a log in the background: it compresses a segment if that is worthwhile, and
/// writes its <see cref="SegmentHints"/>. The addresses stay the same. A crash or a failure at any step leaves a
/// complete form of the segment, and the hints come last, so a segment without them is sealed again.</summary>
internal sealed class SegmentSealer(
    ShardLog log, StoreSpace space, Action<StorageCorruptException> onCorruption, Action<string, Exception>? onFailure)
{
    /// <summary>A segment in memory waits for one to two of these periods, because a log that is overwritten quickly
    /// is compacted before compressing it would pay. A failure is also retried after one.</summary>
    public const long PeriodMs = 5_000;

    /// <summary>A segment stays raw if a sample keeps more than this share of its size.</summary>
    private const double RatioMax = 0.875;

    private readonly long _segmentBytes = log.Shape.SegmentBytes;
    private readonly int _pageBytes = log.Shape.PageBytes;
    private (long Previous, long Current) _tailAtPeriod;
    private long _nextPeriodMs;
    private volatile int _done;
    private volatile int _end;
    private volatile bool _isRunning;
    private volatile bool _hasFailed;
    private volatile bool _isFailureReported;

    public bool IsRunning => _isRunning;

    /// <summary>More than one segment is ready to be sealed.</summary>
    public bool IsBehind => _isRunning && _end - Next > 1;

    private LogFiles Files => log.Device.Files;

    /// <summary>The first segment that compaction has not touched.</summary>
    private int FirstWhole => (int)(((log.BeginAddress & -_pageBytes) + _segmentBytes - 1) / _segmentBytes);

    private int Next => Math.Max(_done, FirstWhole);

    /// <summary>Called by the log's owner.</summary>
    /// <param name="nowMs">A monotonic time.</param>
    /// <param name="checkpointEnd">The segment in which the newest durable checkpoint ends. It must stay raw, because
    /// a restart truncates it and appends to it.</param>
    /// <param name="liveBytes">The size that compaction would leave of the log.</param>
    public void Tick(long nowMs, int checkpointEnd, long liveBytes)
    {
        if (nowMs >= _nextPeriodMs)
        {
            _tailAtPeriod = (_tailAtPeriod.Current, log.TailAddress);
            (_nextPeriodMs, _hasFailed) = (nowMs + PeriodMs, false);
        }
        // A log that is mostly dead records is small or about to be compacted, so its part in memory can wait.
        bool isMostlyLive = log.TailAddress - log.BeginAddress < 2 * liveBytes;
        long coldEnd = Math.Max(isMostlyLive ? _tailAtPeriod.Previous : 0, log.HeadAddress);
        SealBelow(space.IsScarce ? checkpointEnd : (int)Math.Min(checkpointEnd, coldEnd / _segmentBytes));
    }

    /// <summary>Called by the log's owner, with a segment up to the one in which the newest checkpoint ends.</summary>
    public void SealBelow(int end)
    {
        _end = end;
        if (!_isRunning)
            QueueNext();
    }

    /// <summary>One segment at a time, so that the logs take turns.</summary>
    private void QueueNext()
    {
        int segment = Next;
        bool hasWork = !_hasFailed && segment < _end;
        _isRunning = hasWork;
        if (!hasWork)
            return;
        IEnumerator<long> steps = Seal(segment).GetEnumerator();
        BackgroundPool.Shared.Queue(WorkPriority.Upkeep, () => Step(segment, steps));
    }

    /// <summary>Returns true while the segment needs more steps.</summary>
    private bool Step(int segment, IEnumerator<long> steps)
    {
        try
        {
            if (steps.MoveNext())
                return true;
            (_done, _isFailureReported) = (segment + 1, false);
        }
        catch (StorageCorruptException corruption)
        {
            // What compaction has passed meanwhile may have been deleted.
            if (segment >= FirstWhole)
                onCorruption(corruption);
            _done = segment + 1;
        }
        catch (Exception failure) when (failure
            is IOException or FatalStorageException or UnauthorizedAccessException or ObjectDisposedException)
        {
            _hasFailed = true;
            // A store that closes or compacts the segment interrupts the work, which is no fault.
            if (!_isFailureReported && !Files.IsDisposed && segment >= FirstWhole)
            {
                _isFailureReported = true;
                onFailure?.Invoke(log.Directory, failure);
            }
        }
        QueueNext();
        return false;
    }

    /// <summary>Yields after each page that it has worked on, so that the work can pause.</summary>
    private IEnumerable<long> Seal(int segment)
    {
        if (File.Exists(SegmentNames.Hints(log.Directory, segment)))
            yield break;
        byte[] rented = ArrayPool<byte>.Shared.Rent(_pageBytes);
        Memory<byte> page = rented.AsMemory(0, _pageBytes);
        SegmentHints hints = new(segment, _segmentBytes);
        long sampledBytes = 0;
        foreach (var (number, address) in PagesOf(segment).Index())
        {
            uint[]? blockCrcs = log.Device.Checksums.PageAt(address).BlockCrcs;
            log.Device.ReadPage(address, page.Span);
            hints.AddPage(page.Span, blockCrcs, Files.PathOf(segment));
            // The end of a page is often unused, so each sample comes from another place.
            sampledBytes += CompressedSize(page.Span[(number * CompressedFrame.BlockBytes % _pageBytes)..]);
            yield return address;
        }
        if (sampledBytes <= RatioMax * CompressedFrame.BlockBytes * (_segmentBytes / _pageBytes)
            && File.Exists(SegmentNames.Raw(log.Directory, segment)))
        {
            foreach (long address in Compress(segment, page))
                yield return address;
        }
        ArrayPool<byte>.Shared.Return(rented);
        // Hints are verified when they are used, so they need no sync.
        using TemporaryFile file = new(Files, SegmentNames.Temporary(log.Directory, segment), key: null);
        string path = SegmentNames.Hints(log.Directory, segment);
        if (log.Shape.Key is { } key)
        {
            ArrayBufferWriter<byte> bytes = new();
            hints.WriteTo(part => bytes.Write(part));
            file.Append(WholeFiles.Encode(path, bytes.WrittenSpan.ToArray(), key));
        }
        else
        {
            hints.WriteTo(file.Append);
        }
        file.Publish(path);
    }

    private static int CompressedSize(ReadOnlySpan<byte> bytes) => CompressedFrame.EncodeBlock(
        bytes[..CompressedFrame.BlockBytes], stackalloc byte[CompressedFrame.BlockBytes]);

    private IEnumerable<long> Compress(int segment, Memory<byte> page)
    {
        using DiskClaim? claim = space.Account is { } account ? new(account) : null;
        if (claim?.TryCover(_segmentBytes, DiskUse.Checkpoint) == false)
            throw new IOException($"the disk has no room for a compressed copy of {Files.PathOf(segment)}");
        using TemporaryFile file = new(Files, SegmentNames.Temporary(log.Directory, segment), log.Shape.Key);
        foreach (long address in PagesOf(segment))
        {
            WriteFrames(address, page.Span, file);
            yield return address;
        }
        file.Sync();
        using (SegmentFile written = Reread(
            () => SegmentFile.OpenCompressed(file.Path, segment, log.Shape.Segments, FileAccess.Read)))
        {
            foreach (long address in PagesOf(segment))
            {
                Reread(() => written.Read(address, page.Span));
                if (Crc32C.Compute(page.Span) != log.Device.Checksums.PageAt(address).Crc)
                    throw new IOException($"{written.Path}: the page at address {address} differs from its original");
                yield return address;
            }
        }
        file.Publish(SegmentNames.Compressed(log.Directory, segment));
        SyncDirectory();
        Files.Delete(segment, SegmentNames.Raw(log.Directory, segment));
    }

    private void WriteFrames(long address, Span<byte> page, TemporaryFile file)
    {
        byte[] frame = ArrayPool<byte>.Shared.Rent(CompressedFrame.BytesMax);
        log.Device.ReadPage(address, page);
        for (int at = 0; at < page.Length; at += CompressedFrame.RawBytes)
            file.Append(CompressedFrame.Encode(address + at, page[at..], frame));
        ArrayPool<byte>.Shared.Return(frame);
    }

    /// <summary>The raw form is still there, so a difference is a failed write and not corruption of the store.
    /// </summary>
    private static T Reread<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (StorageCorruptException corruption)
        {
            throw new IOException(corruption.Message, corruption);
        }
    }

    private void SyncDirectory()
    {
        try
        {
            LibC.SyncDirectory(log.Directory);
        }
        catch (FatalStorageException failure)
        {
            // The kernel reports the error only once, and a checkpoint depends on this directory too.
            log.Device.Fail(new IOException(failure.Message, failure));
            throw;
        }
    }

    private IEnumerable<long> PagesOf(int segment) =>
        Enumerable.Sequence(segment * _segmentBytes, ((segment + 1) * _segmentBytes) - 1, _pageBytes);

    /// <summary>Is deleted unless it has been published under its final name.</summary>
    private sealed class TemporaryFile(LogFiles files, string path, EncryptionKey? key) : IDisposable
    {
        private readonly ContentHandle _file =
            files.ChangeNames(() => ContentHandle.Open(path, FileMode.Create, FileAccess.ReadWrite, key));

        private long _length;
        private bool _isPublished;

        public string Path => path;

        public void Append(ReadOnlySpan<byte> bytes)
        {
            _file.Write(_length, bytes);
            _length += bytes.Length;
        }

        public void Sync() => LibC.SyncFileInPieces(_file.Handle, path);

        public void Publish(string name)
        {
            _file.Dispose();
            files.ChangeNames(() => File.Move(path, name, overwrite: true));
            _isPublished = true;
        }

        public void Dispose()
        {
            _file.Dispose();
            if (!_isPublished)
                files.ChangeNames(() => DiskFileSystem.Unlink(path));
        }
    }
}
