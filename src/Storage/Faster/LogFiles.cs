using System.Collections.Concurrent;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;
using ShardStore.Storage.Segments;

namespace ShardStore.Storage.Faster;

/// <summary>The open segments of a running log, and every change to the names in its directory. No name changes after
/// <see cref="Dispose"/>, because the directory may then be deleted, or belong to another store. Thread-safe.</summary>
internal sealed class LogFiles(string directory, SegmentFormat format) : IDisposable
{
    private readonly ConcurrentDictionary<int, SegmentFile> _open = new();

    /// <summary>The segments that have been written, and may not have been synced.</summary>
    private readonly ConcurrentDictionary<int, SegmentFile> _written = new();
    private readonly Lock _names = new();
    private volatile bool _isDirectoryDirty = true;
    private volatile bool _isDisposed;

    public bool IsDisposed => _isDisposed;

    public string PathOf(int segment) =>
        _open.TryGetValue(segment, out SegmentFile? file) ? file.Path : SegmentNames.Raw(directory, segment);

    /// <summary>Does not look at the disk, so it is false for a segment that has not been read.</summary>
    public bool IsCompressedAt(long address) =>
        _open.TryGetValue((int)(address / format.Bytes), out SegmentFile? file) && file.IsCompressed;

    /// <summary>Creates the segment if necessary.</summary>
    public ContentHandle ForWriting(int segment)
    {
        SegmentFile file = Open(segment, creates: true);
        Invariant.Check(!file.IsCompressed, "a sealed segment is never written again");
        _written[segment] = file;
        return file.Handle.Pin();
    }

    /// <summary>The segments below this one are complete and durable, so they need not stay open.</summary>
    public void OnSyncedBelow(int end)
    {
        foreach (int segment in _written.Keys)
        {
            if (segment < end && _written.TryRemove(segment, out SegmentFile? file))
                file.Handle.Share();
        }
    }

    /// <inheritdoc cref="SegmentFile.Read"/>
    public int Read(long address, Span<byte> into)
    {
        int segment = (int)(address / format.Bytes);
        try
        {
            return Open(segment, creates: false).Read(address, into);
        }
        catch (ObjectDisposedException) when (!_isDisposed)
        {
            // The raw form has just been replaced.
            return Open(segment, creates: false).Read(address, into);
        }
    }

    /// <inheritdoc cref="SegmentFile.ReadAhead"/>
    public void ReadAhead(long address, int length) =>
        Open((int)(address / format.Bytes), creates: false).ReadAhead(address, length);

    /// <summary>Makes the names of new segments durable.</summary>
    public void SyncDirectory()
    {
        if (!_isDirectoryDirty)
            return;
        _isDirectoryDirty = false;
        LibC.SyncDirectory(directory);
    }

    public void DeleteBelow(int end, Func<int, bool> isNeeded)
    {
        foreach (var (segment, path) in SegmentNames.In(directory))
        {
            if (segment < end && !isNeeded(segment))
                Delete(segment, path);
        }
    }

    /// <summary>Frees the disk space of a raw segment's bytes below an address, in the background.</summary>
    public void PunchBelow(long address)
    {
        var (segment, length) = Math.DivRem(address, format.Bytes);
        if (length == 0 || LibC.TryOpenForWriting(SegmentNames.Raw(directory, (int)segment)) is not { } file)
            return;
        Reclaimer.Queue(() =>
        {
            using (file)
                LibC.PunchHole(file, ContentHandle.HeaderBytesFor(format.Key), length);
        });
    }

    /// <summary>Runs an action that creates, renames or deletes a file of the log.</summary>
    /// <exception cref="ObjectDisposedException">The log is closed.</exception>
    public T ChangeNames<T>(Func<T> change)
    {
        lock (_names)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return change();
        }
    }

    /// <inheritdoc cref="ChangeNames{T}"/>
    public void ChangeNames(Action change) => ChangeNames(() =>
    {
        change();
        return true;
    });

    /// <summary>Deletes one of a segment's files. The next read opens whichever form remains.</summary>
    public void Delete(int segment, string path) => ChangeNames(() =>
    {
        // In this order, a reader that has to open the file again never takes it for lost.
        if (_open.TryRemove(segment, out SegmentFile? open))
            open.Dispose();
        DiskFileSystem.Unlink(path);
    });

    public void Dispose()
    {
        lock (_names)
        {
            _isDisposed = true;
            foreach (SegmentFile file in _open.Values)
                file.Dispose();
            _open.Clear();
        }
    }

    private SegmentFile Open(int segment, bool creates) =>
        _open.TryGetValue(segment, out SegmentFile? open) ? open : OpenNew(segment, creates);

    private SegmentFile OpenNew(int segment, bool creates) => ChangeNames(() => _open.GetOrAdd(segment, _ =>
    {
        if (SegmentFile.TryOpen(directory, segment, format, FileAccess.ReadWrite) is { } existing)
        {
            existing.Handle.Share();
            return existing;
        }
        if (!creates)
            throw new StorageCorruptException(PathOf(segment), 0, "a log segment, but the file is missing");
        _isDirectoryDirty = true;
        return SegmentFile.Create(directory, segment, format);
    }));
}
