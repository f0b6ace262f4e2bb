using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;
using ShardStore.Storage.Checkpoints;
using ShardStore.Storage.Faster;
using ShardStore.Storage.Files;
using ShardStore.Storage.Segments;

namespace ShardStore.Storage;

/// <summary>Writes a snapshot's chunks where a store will look for them: the manifest into the file "receiving", which
/// also marks the directory as not whole, the log into its segments. After a restart, it continues at the first page
/// that is missing, or that a power failure has taken from the segments that were not yet synced.
/// </summary>
internal sealed class FasterSnapshotReceiver : ISnapshotReceiver
{
    private readonly string _directory;
    private readonly StoreOptions _options;
    private readonly StoreBudget _budget;
    private readonly Action<ShardLog> _completed;
    private readonly byte[] _raw = new byte[ChunkCodec.RawBytesMax];
    private readonly SafeFileHandle _head;
    private CheckpointManifest? _manifest;
    private ArrivingLog? _log;
    private uint _snapshot;
    private SafeFileHandle? _segment;
    private int _segmentNumber = -1;

    /// <summary><paramref name="completed"/> is given the log, open, when all of it is there.</summary>
    public FasterSnapshotReceiver(
        string directory, StoreOptions options, StoreBudget budget, Action<ShardLog> completed)
    {
        _directory = directory;
        _options = options;
        _budget = budget;
        _completed = completed;
        _head = File.OpenHandle(StoreFiles.Receiving(directory), FileMode.OpenOrCreate, FileAccess.ReadWrite);
        LibC.SyncDirectory(directory);
        NextChunk = (int)(RandomAccess.GetLength(_head) / ChunkCodec.RawBytesMax);
        if (!TryReadManifest())
            return;
        NextChunk = HeadChunks + (int)(ReceivedLogBytes() / ChunkCodec.RawBytesMax);
        _log = new ArrivingLog(Generation, _manifest!, _options, _budget);
    }

    public int NextChunk { get; private set; }

    private string Name => StoreFiles.Receiving(_directory);
    private int HeadChunks => FasterSnapshotSource.ChunksOf(RandomAccess.GetLength(_head));
    private string Generation => StoreFiles.Generation(_directory, _manifest!.Generation);

    public void WriteChunk(int number, ReadOnlySpan<byte> chunk)
    {
        if (number != NextChunk)
            throw new StorageCorruptException(Name, 0, $"chunk {NextChunk} next, got {number}");
        ReadOnlySpan<byte> raw = _raw.AsSpan(0, ChunkCodec.Read(Name, number, chunk, _raw));
        if (_manifest is null)
            WriteHead(number, raw);
        else
            WriteLog(number, ChunkCodec.SnapshotOf(chunk), raw);
        NextChunk = number + 1;
    }

    public void Complete()
    {
        if (_manifest is not { } manifest)
            throw new StorageCorruptException(Name, RandomAccess.GetLength(_head), "a complete manifest");
        int chunks = HeadChunks + FasterSnapshotSource.ChunksOf(manifest.LogBytes);
        if (NextChunk != chunks)
            throw new StorageCorruptException(Name, 0, $"{chunks} chunks, got {NextChunk}");
        CloseSegment();
        ShardLog log = _log!.Complete();
        StoreFiles.WriteManifest(_directory, manifest);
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
        RandomAccess.Write(_head, raw, number * (long)ChunkCodec.RawBytesMax);
        if (!TryReadManifest())
            return;
        DurableFile.CreateDirectory(Generation);
        _log = new ArrivingLog(Generation, _manifest!, _options, _budget);
    }

    private void WriteLog(int number, uint snapshot, ReadOnlySpan<byte> raw)
    {
        if (snapshot != _snapshot)
            throw new StorageCorruptException(Name, 0, $"a chunk of snapshot {_snapshot:x8}, not {snapshot:x8}");
        long start = (number - HeadChunks) * (long)ChunkCodec.RawBytesMax;
        if (raw.Length != Math.Min(ChunkCodec.RawBytesMax, _manifest!.LogBytes - start))
            throw new StorageCorruptException(Name, 0, $"a different length for chunk {number}, found {raw.Length}");
        long address = _manifest.FirstByte + start;
        while (!raw.IsEmpty)
        {
            SafeFileHandle file = SegmentAt(address);
            long offset = address % _manifest.SegmentBytes;
            int length = (int)Math.Min(raw.Length, _manifest.SegmentBytes - offset);
            RandomAccess.Write(file, raw[..length], offset);
            raw = raw[length..];
            address += length;
        }
    }

    private bool TryReadManifest()
    {
        long length = RandomAccess.GetLength(_head);
        if (length < sizeof(uint))
            return false;
        byte[] bytes = new byte[length];
        RandomAccess.Read(_head, bytes, 0);
        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes) != length - sizeof(uint))
            return false;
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
        int last = LogDevice.SegmentsOf(Generation).DefaultIfEmpty(-1).Max();
        if (last < 0)
            return 0;
        long end = last * _manifest!.SegmentBytes + new FileInfo(LogDevice.PathOf(Generation, last)).Length;
        long unsynced = Math.Max(_manifest.FirstByte, (last - ArrivedSegments.UnsettledMax) * _manifest.SegmentBytes);
        return Math.Clamp(EndOfIntactPages(unsynced, end) - _manifest.FirstByte, 0, _manifest.LogBytes);
    }

    private long EndOfIntactPages(long address, long end)
    {
        using SegmentFiles files = new(Generation, _manifest!.SegmentBytes);
        byte[] page = new byte[_manifest.PageBytes];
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

    private SafeFileHandle SegmentAt(long address)
    {
        int number = (int)(address / _manifest!.SegmentBytes);
        if (_segment is not null && number == _segmentNumber)
            return _segment;
        CloseSegment();
        _log!.AddBelow(number);
        _segmentNumber = number;
        return _segment = File.OpenHandle(LogDevice.PathOf(Generation, number), FileMode.OpenOrCreate,
            FileAccess.ReadWrite, FileShare.ReadWrite);
    }

    private void CloseSegment()
    {
        _segment?.Dispose();
        _segment = null;
    }
}
