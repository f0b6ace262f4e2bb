using System.Buffers;
using System.Buffers.Binary;
using ShardStore.Storage.Checkpoints;
using ShardStore.Storage.Encryption;
using ShardStore.Storage.Segments;

namespace ShardStore.Storage;

/// <summary>A durable checkpoint as chunks: first its manifest, behind a u32 length, then the log from the page of its
/// begin to its end. Compressed segments are sent as they are. The store keeps the files until it is disposed of.
/// </summary>
internal sealed class FasterSnapshotSource : ISnapshotSource
{
    private readonly CheckpointManifest _manifest;
    private readonly SegmentFiles _files;
    private readonly byte[] _head;
    private readonly uint _snapshot;

    public FasterSnapshotSource(string generation, CheckpointManifest manifest, EncryptionKey? key)
    {
        _manifest = manifest;
        _files = new SegmentFiles(generation, manifest, key);
        byte[] bytes = manifest.Write();
        _head = new byte[sizeof(uint) + bytes.Length];
        BinaryPrimitives.WriteInt32LittleEndian(_head, bytes.Length);
        bytes.CopyTo(_head, sizeof(uint));
        _snapshot = NumberOf(_head);
    }

    /// <summary>Notifies the store, on the reader's thread, so that it is repaired whoever wanted the copy.</summary>
    public required Action<StorageCorruptException> OnCorruption { get; init; }

    public SegmentFiles Files => _files;
    public CheckpointState State => _manifest.State;
    public ulong ContentHash => _manifest.Counters.ContentHash;
    public long TotalBytes => _head.Length + _manifest.LogBytes;
    public int ChunkCount => ChunksOf(_head.Length) + ChunksOf(_manifest.LogBytes);

    public static int ChunksOf(long bytes) => (int)((bytes + ChunkCodec.RawBytesMax - 1) / ChunkCodec.RawBytesMax);

    /// <summary>A snapshot is told from others by its manifest's own CRC. (A CRC over these bytes too would be the
    /// same for all manifests of one length.)</summary>
    public static uint NumberOf(ReadOnlySpan<byte> head) =>
        BinaryPrimitives.ReadUInt32LittleEndian(head[^sizeof(uint)..]);

    public int ReadChunk(int number, IBufferWriter<byte> into)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(number);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(number, ChunkCount);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(_manifest.PageBytes);
        try
        {
            int headChunks = ChunksOf(_head.Length);
            long address = _manifest.FirstByte + ((long)(number - headChunks) * ChunkCodec.RawBytesMax);
            using SegmentFiles.OpenFile? compressed = number < headChunks ? null : _files.CompressedAt(address);
            if (compressed?.File is { } file)
            {
                ChunkCodec.WriteStored(number, _snapshot, file, address, into);
                return ChunkCodec.RawBytesMax;
            }
            Span<byte> raw = number < headChunks ? ReadHead(number) : ReadLog(number - headChunks, buffer);
            ChunkCodec.Write(number, _snapshot, raw, into);
            return raw.Length;
        }
        catch (StorageCorruptException corruption) when (!_files.IsDisposed)
        {
            OnCorruption(corruption);
            throw;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    public void Dispose() => _files.DisposeInBackground();

    private Span<byte> ReadHead(int chunk)
    {
        int start = chunk * ChunkCodec.RawBytesMax;
        return _head.AsSpan(start, Math.Min(ChunkCodec.RawBytesMax, _head.Length - start));
    }

    /// <summary>A chunk is a page, or a part of a page that is larger than the default.</summary>
    private Span<byte> ReadLog(int chunk, byte[] page)
    {
        long start = chunk * (long)ChunkCodec.RawBytesMax;
        PageChecks.VerifyWithRecords(_files, _manifest, (int)(start / _manifest.PageBytes), page);
        int length = (int)Math.Min(ChunkCodec.RawBytesMax, _manifest.LogBytes - start);
        return page.AsSpan((int)(start % _manifest.PageBytes), length);
    }
}
