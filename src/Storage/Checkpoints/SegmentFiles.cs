using ShardStore.Storage.Encryption;
using ShardStore.Storage.Files;
using ShardStore.Storage.Segments;

namespace ShardStore.Storage.Checkpoints;

/// <summary>Reads the pages of a checkpoint from its segment files, of which it keeps two open: the one that is being
/// read, and the last one. That one must stay in its raw form, since the checkpoint covers only a part of it. The
/// others are read in whichever form they have by then. Thread-safe.</summary>
internal sealed class SegmentFiles : IDisposable
{
    private readonly string _directory;
    private readonly SegmentFormat _format;
    private readonly int _first;
    private readonly int _last;
    private readonly Lock _gate = new();
    private readonly Dictionary<int, SegmentFile> _kept = [];
    private (int Segment, SegmentFile File)? _current;
    private IOException? _lost;
    private volatile bool _isDisposed;

    public SegmentFiles(string directory, CheckpointManifest manifest, EncryptionKey? key)
        : this(directory, new SegmentFormat(manifest.SegmentBytes, key), manifest.FirstSegment, manifest.LastSegment)
    {
    }

    public SegmentFiles(string directory, SegmentFormat format, int first, int last)
    {
        (_directory, _format, _first, _last) = (directory, format, first, last);
        Keep(last);
    }

    public string Directory => _directory;

    public bool IsDisposed => _isDisposed;

    public bool Covers(int segment) => segment >= _first && segment <= _last;

    public string PathAt(long address)
    {
        using OpenFile? open = Find(address);
        return open?.File.Path ?? RawPathAt(address);
    }

    /// <summary>The file that holds an address, or null if it is not a compressed one.</summary>
    public OpenFile? CompressedAt(long address)
    {
        OpenFile? open = Find(address);
        if (open is { File.IsCompressed: true })
            return open;
        open?.Dispose();
        return null;
    }

    /// <summary>Fills the span with bytes of one segment. Missing bytes are corruption.</summary>
    public void Read(long address, Span<byte> into)
    {
        using OpenFile open = Find(address) ?? throw new StorageCorruptException(
            RawPathAt(address), address % _format.Bytes, "a log segment, but the file is missing");
        if (open.File.Read(address, into) is var read && read < into.Length)
        {
            throw new StorageCorruptException(open.File.Path, (address % _format.Bytes) + read,
                $"{into.Length - read} more bytes, but the file ends");
        }
    }

    /// <inheritdoc cref="SegmentFile.ForgetCached"/>
    public void ForgetCached(long address, int length)
    {
        using OpenFile? open = Find(address);
        open?.File.ForgetCached(address, length);
    }

    /// <summary>Opens all files, so that they stay readable after their directory has been deleted.</summary>
    public void KeepAll()
    {
        lock (_gate)
        {
            try
            {
                for (int segment = _first; segment < _last && !_isDisposed; segment++)
                    Keep(segment);
            }
            catch (IOException failure)
            {
                // Reads must fail, but not as if the store were corrupt.
                _lost = failure;
                CloseAll();
            }
        }
    }

    public void Dispose()
    {
        _isDisposed = true;
        lock (_gate)
            CloseAll();
    }

    /// <summary>For a reader that may outlive the files. Closing the last handle of a deleted file frees its blocks,
    /// which is too slow for an event loop.</summary>
    public void DisposeInBackground()
    {
        _isDisposed = true;
        Reclaimer.Queue(Dispose);
    }

    private string RawPathAt(long address) => SegmentNames.Raw(_directory, (int)(address / _format.Bytes));

    private SegmentFile? TryOpen(int segment) =>
        Covers(segment) ? SegmentFile.TryOpen(_directory, segment, _format, FileAccess.Read) : null;

    private void Keep(int segment)
    {
        if (!_kept.ContainsKey(segment) && TryOpen(segment) is { } file)
            _kept[segment] = file;
    }

    private void CloseAll()
    {
        foreach (SegmentFile file in _kept.Values)
            file.Dispose();
        _kept.Clear();
        _current?.File.Dispose();
        _current = null;
    }

    private OpenFile? Find(long address)
    {
        int segment = (int)(address / _format.Bytes);
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_lost is { } failure)
                throw new IOException($"{_directory}: the store was closed: {failure.Message}", failure);
            if (_kept.TryGetValue(segment, out SegmentFile? kept))
                return new OpenFile(kept, kept.Handle.Use());
            if (_current?.Segment != segment)
            {
                _current?.File.Dispose();
                _current = null;
                _current = TryOpen(segment) is { } opened ? (segment, opened) : null;
            }
            return _current is var (_, file) ? new OpenFile(file, file.Handle.Use()) : null;
        }
    }

    /// <summary>Stays open although another thread moves on to the next segment.</summary>
    public readonly struct OpenFile(SegmentFile file, SegmentHandle.Lease lease) : IDisposable
    {
        public SegmentFile File => file;

        public void Dispose() => lease.Dispose();
    }
}
