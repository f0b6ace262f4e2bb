using System.Collections.Concurrent;
using ShardStore.Storage.Files;
using ShardStore.Storage.Segments;

namespace ShardStore.Storage.Checkpoints;

/// <summary>Reads the pages of a checkpoint from its segment files. The files are opened at once and stay readable
/// after the store has deleted or compressed them. Thread-safe.</summary>
internal sealed class SegmentFiles : IDisposable
{
    private readonly string _directory;
    private readonly long _segmentBytes;
    private readonly int _last;
    private readonly ConcurrentDictionary<int, SegmentFile> _files = new();
    private int _followed;
    private volatile bool _isDisposed;

    public SegmentFiles(string directory, CheckpointManifest manifest)
        : this(directory, manifest.SegmentBytes, manifest.FirstSegment, manifest.LastSegment)
    {
    }

    public SegmentFiles(string directory, long segmentBytes, int first, int last)
    {
        (_directory, _segmentBytes, _followed, _last) = (directory, segmentBytes, first, last);
        for (int segment = first; segment <= last; segment++)
        {
            if (SegmentFile.TryOpen(directory, segment, segmentBytes, FileAccess.Read) is { } file)
                _files[segment] = file;
        }
    }

    public string Directory => _directory;

    public bool IsDisposed => _isDisposed;

    public string PathAt(long address) =>
        Find(address)?.Path ?? SegmentNames.Raw(_directory, (int)(address / _segmentBytes));

    /// <summary>The file that holds an address, or null if it is not a compressed one.</summary>
    public SegmentFile? CompressedAt(long address) => Find(address) is { IsCompressed: true } ? At(address) : null;

    /// <summary>Fills the span with bytes of one segment. Missing bytes are corruption.</summary>
    public void Read(long address, Span<byte> into)
    {
        if (ReadSome(address, into) is var read && read < into.Length)
        {
            throw new StorageCorruptException(PathAt(address), (address % _segmentBytes) + read,
                $"{into.Length - read} more bytes, but the file ends");
        }
    }

    /// <inheritdoc cref="SegmentFile.ForgetCached"/>
    public void ForgetCached(long address, int length)
    {
        try
        {
            Find(address)?.ForgetCached(address, length);
        }
        catch (ObjectDisposedException) when (!_isDisposed)
        {
            At(address).ForgetCached(address, length);
        }
    }

    /// <summary>Changes to the compressed form of the segments below one, because a raw file that is open still takes
    /// its space. The last segment stays, since the checkpoint covers only a part of it. Called by the store's owner.
    /// </summary>
    public void FollowSealing(int end)
    {
        for (; _followed < Math.Min(end, _last) && !_isDisposed; _followed++)
        {
            if (_files.GetValueOrDefault(_followed) is not { IsCompressed: false } raw
                || !File.Exists(SegmentNames.Compressed(_directory, _followed)))
                continue;
            _files[_followed] = SegmentFile.OpenCompressed(
                SegmentNames.Compressed(_directory, _followed), _followed, _segmentBytes, FileAccess.Read);
            Reclaimer.Queue(raw.Dispose);
            // Another thread may have disposed of the others meanwhile.
            if (_isDisposed)
                _files[_followed].Dispose();
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        foreach (SegmentFile file in _files.Values)
            file.Dispose();
    }

    /// <summary>For a reader that may outlive the files. Closing the last handle of a deleted file frees its blocks,
    /// which is too slow for an event loop.</summary>
    public void DisposeInBackground()
    {
        _isDisposed = true;
        Reclaimer.Queue([.. _files.Values.Select(static file => (Action)file.Dispose)]);
    }

    private int ReadSome(long address, Span<byte> into)
    {
        try
        {
            return At(address).Read(address, into);
        }
        catch (ObjectDisposedException) when (!_isDisposed)
        {
            // The raw form has just been replaced.
            return At(address).Read(address, into);
        }
    }

    private SegmentFile? Find(long address) => _files.GetValueOrDefault((int)(address / _segmentBytes));

    private SegmentFile At(long address)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        return Find(address) ?? throw new StorageCorruptException(
            PathAt(address), address % _segmentBytes, "a log segment, but the file is missing");
    }
}
