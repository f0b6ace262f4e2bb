using System.Buffers.Binary;
using ShardStore.Storage.Checkpoints;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Faster;
using ShardStore.Storage.Files;
using ShardStore.Storage.Segments;

namespace ShardStore.Storage;

/// <summary>Writes a snapshot's chunks where a store will look for them: the manifest into the file "receiving", which
/// also marks the directory as not whole, the log into its segments. After a restart, it continues at the first page
/// that is missing, or that a power failure has taken from the segments that were not yet synced. A segment that
/// arrives compressed is stored so, and is received again from its beginning if it is incomplete.</summary>
internal sealed class FasterSnapshotReceiver : ISnapshotReceiver
{
    private readonly string _directory;
    private readonly StoreOptions _options;
    private readonly StoreBudget _budget;
    private readonly Action<ShardLog> _completed;
    private readonly byte[] _raw = new byte[ChunkCodec.RawBytesMax];
    private readonly ContentHandle _head;
    private CheckpointManifest? _manifest;
    private ArrivingLog? _log;
    private uint _snapshot;
    private ContentHandle? _segment;
    private long _segmentEnd;
    private int _segmentNumber = -1;
    private bool _isSegmentCompressed;

    /// <summary><paramref name="completed"/> is given the log, open, when all of it is there.</summary>
    public FasterSnapshotReceiver(
        string directory, StoreOptions options, StoreBudget budget, Action<ShardLog> completed)
    {
        _directory = directory;
        _options = options;
        _budget = budget;
        _completed = completed;
        _head = ContentHandle.Open(Name, FileMode.OpenOrCreate, FileAccess.ReadWrite, options.Key);
        LibC.SyncDirectory(directory);
        NextChunk = (int)(_head.Length / ChunkCodec.RawBytesMax);
        if (!TryReadManifest())
            return;
        NextChunk = HeadChunks + (int)(ReceivedLogBytes() / ChunkCodec.RawBytesMax);
        _log = new ArrivingLog(Generation, _manifest!, _options, _budget);
    }

    public int NextChunk { get; private set; }

    private string Name => StoreFiles.Receiving(_directory);
    private int HeadChunks => FasterSnapshotSource.ChunksOf(_head.Length);
    private string Generation => StoreFiles.Generation(_directory, _manifest!.Generation);

    public void WriteChunk(int number, ReadOnlySpan<byte> chunk)
    {
        if (number != NextChunk)
            throw new StorageCorruptException(Name, 0, $"chunk {NextChunk} next, got {number}");
        if (_manifest is null)
            WriteHead(number, Decode(number, chunk));
        else
            WriteLog(number, chunk);
        NextChunk = number + 1;
    }

    public int DiskBytesOf(ReadOnlySpan<byte> chunk) =>
        ChunkCodec.IsStored(chunk) && _options.MaySeal ? chunk.Length : ChunkCodec.RawBytesMax;

    public void Complete()
    {
        if (_manifest is not { } manifest)
            throw new StorageCorruptException(Name, _head.Length, "a complete manifest");
        int chunks = HeadChunks + FasterSnapshotSource.ChunksOf(manifest.LogBytes);
        if (NextChunk != chunks)
            throw new StorageCorruptException(Name, 0, $"{chunks} chunks, got {NextChunk}");
        CloseSegment();
        ShardLog log = _log!.Complete();
        StoreFiles.WriteManifest(_directory, manifest, _options.Key);
        _head.Dispose();
        File.Delete(Name);
        LibC.SyncDirectory(_directory);
        _completed(log);
    }

    public void Dispose()
    {
        CloseSegment();
        _log?.Dispose();
        _head.Dispose();
    }

    private void WriteHead(int number, ReadOnlySpan<byte> raw)
    {
        _head.Write(number * (long)ChunkCodec.RawBytesMax, raw);
        if (!TryReadManifest())
            return;
        DurableFile.CreateDirectory(Generation);
        _log = new ArrivingLog(Generation, _manifest!, _options, _budget);
    }

    private ReadOnlySpan<byte> Decode(int number, ReadOnlySpan<byte> chunk) =>
        _raw.AsSpan(0, ChunkCodec.Read(Name, number, chunk, _raw));

    private void WriteLog(int number, ReadOnlySpan<byte> chunk)
    {
        long address = _manifest!.FirstByte + ((number - HeadChunks) * (long)ChunkCodec.RawBytesMax);
        var (segment, offset) = Math.DivRem(address, _manifest.SegmentBytes);
        bool isStored = ChunkCodec.IsStored(chunk);
        bool isCompressed = offset > 0 ? _isSegmentCompressed
            : isStored && segment < _manifest.LastSegment && _options.MaySeal;
        bool isKept = isStored && isCompressed;
        ReadOnlySpan<byte> bytes = isKept ? ChunkCodec.ReadStored(Name, number, chunk) : Decode(number, chunk);
        if (ChunkCodec.SnapshotOf(chunk) is var snapshot && snapshot != _snapshot)
            throw new StorageCorruptException(Name, 0, $"a chunk of snapshot {_snapshot:x8}, not {snapshot:x8}");
        if (!isKept && bytes.Length != Math.Min(ChunkCodec.RawBytesMax, _manifest.TailAddress - address))
            throw new StorageCorruptException(Name, 0, $"a different length for chunk {number}, found {bytes.Length}");
        if (_segment is null || segment != _segmentNumber)
            OpenSegment((int)segment, isCompressed, isNew: offset == 0);
        if (isCompressed && !isKept)
            bytes = CompressedFrame.Encode(address, bytes, new byte[CompressedFrame.BytesMax]);
        _segment!.Value.Write(isCompressed ? _segmentEnd : offset, bytes);
        _segmentEnd += bytes.Length;
    }

    private bool TryReadManifest()
    {
        long length = _head.Length;
        if (length < sizeof(uint))
            return false;
        byte[] bytes = new byte[length];
        _head.Read(0, bytes);
        long expected = sizeof(uint) + (long)BinaryPrimitives.ReadUInt32LittleEndian(bytes);
        if (length != (_options.Key is null ? expected : FileCipher.Align(expected)))
            return false;
        bytes = bytes[..(int)expected];
        _manifest = CheckpointManifest.Read(Name, bytes[sizeof(uint)..]);
        _snapshot = FasterSnapshotSource.NumberOf(bytes);
        return true;
    }

    private long ReceivedLogBytes()
    {
        if (!Directory.Exists(Generation))
        {
            DurableFile.CreateDirectory(Generation);
            return 0;
        }
        int last = SegmentNames.In(Generation).Select(static file => file.Segment).DefaultIfEmpty(-1).Max();
        if (last < 0)
            return 0;
        FileInfo raw = new(SegmentNames.Raw(Generation, last));
        int header = ContentHandle.HeaderBytesFor(_options.Key);
        long end = (last * _manifest!.SegmentBytes)
            + (raw.Exists ? Math.Max(0, raw.Length - header) : _manifest.SegmentBytes);
        int unsynced = Math.Max(_manifest.FirstSegment, last - ArrivedSegments.UnsettledMax);
        using SegmentFiles files = new(Generation, new(_manifest.SegmentBytes, _options.Key), unsynced, last);
        end = EndOfIntactPages(files, Math.Max(_manifest.FirstByte, unsynced * _manifest.SegmentBytes), end);
        using SegmentFiles.OpenFile? compressed = files.CompressedAt(end);
        if (compressed is not null)
            end -= end % _manifest.SegmentBytes;
        return Math.Clamp(end - _manifest.FirstByte, 0, _manifest.LogBytes);
    }

    private long EndOfIntactPages(SegmentFiles files, long address, long end)
    {
        byte[] page = new byte[_manifest!.PageBytes];
        try
        {
            for (; address < Math.Min(end, _manifest.TailAddress); address += page.Length)
                PageChecks.Verify(files, _manifest, (int)((address / page.Length) - _manifest.FirstPage), page);
            return end;
        }
        catch (StorageCorruptException)
        {
            return address;
        }
    }

    private void OpenSegment(int number, bool isCompressed, bool isNew)
    {
        CloseSegment();
        _log!.AddBelow(number);
        var (raw, compressed) = (SegmentNames.Raw(Generation, number), SegmentNames.Compressed(Generation, number));
        // An earlier attempt may have received the segment in the other form.
        File.Delete(isCompressed ? raw : compressed);
        _segment = ContentHandle.Open(isCompressed ? compressed : raw, isNew ? FileMode.Create : FileMode.OpenOrCreate,
            FileAccess.ReadWrite, _options.Key);
        (_segmentNumber, _isSegmentCompressed, _segmentEnd) = (number, isCompressed, 0);
    }

    private void CloseSegment()
    {
        _segment?.Dispose();
        _segment = null;
    }
}
