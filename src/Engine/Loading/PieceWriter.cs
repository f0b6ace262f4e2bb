using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using ShardStore.Storage;
using ShardStore.Storage.Files;

namespace ShardStore.Engine;

/// <summary>Cuts the collections of a store into <see cref="CollectionPiece"/>s.</summary>
public sealed class PieceWriter(IRecordReader store)
{
    /// <summary>A piece is larger only if it has a single entry. It takes a replica a few milliseconds.</summary>
    public const int BytesMax = 256 << 10;

    private const int EntryHeadBytesMax = 1 + (2 * Varint.BytesMax);

    private readonly Collection _collection = new() { Keys = new KeyReader(store) };
    private readonly RecordBuffer _head = new();
    private readonly ArrayBufferWriter<byte> _piece = new();

    /// <summary>The earliest expiry time of an element, or 0, from the record of a collection's key.</summary>
    public static long DueAtMsOf(ReadOnlySpan<byte> head) => Collection.DueAtMsOf(head);

    /// <summary>Returns the piece that begins with the entry <paramref name="next"/>, and sets that to the beginning of
    /// the following piece, or to 0 if there is none. The result is valid until the next call.</summary>
    public ReadOnlySpan<byte> Write(
        ReadOnlySpan<byte> key, ReadOnlySpan<byte> head, ulong sequence, scoped ref long next)
    {
        _head.Fill(head, expireAtMs: 0, sequence);
        _collection.Reset();
        _collection.Load(key, _head);
        WriteHeader(next);
        next = WriteEntries(next);
        var piece = MemoryMarshal.AsMemory(_piece.WrittenMemory).Span;
        BinaryPrimitives.WriteUInt32LittleEndian(piece, Crc32C.Compute(piece[sizeof(uint)..]));
        return piece;
    }

    private void WriteHeader(long start)
    {
        var counters = _collection.Counters[..(_collection.Counters.LastIndexOfAnyExcept(0) + 1)];
        _piece.ResetWrittenCount();
        _piece.Write<byte>([0, 0, 0, 0, (byte)_collection.Type]);
        Varint.Write(_piece, start);
        Varint.Write(_piece, _collection.DueAtMs);
        Varint.Write(_piece, counters.Length);
        foreach (var counter in counters)
        {
            BinaryPrimitives.WriteInt64LittleEndian(_piece.GetSpan(sizeof(long)), counter);
            _piece.Advance(sizeof(long));
        }
    }

    private long WriteEntries(long start)
    {
        var cursor = new EntryCursor(_collection, start);
        for (var number = start; cursor.TryNext(out var entry); number++)
        {
            var bytes = entry.Key.Length + entry.Value.Length;
            if (number > start && _piece.WrittenCount + bytes > BytesMax)
                return number;
            var room = _piece.GetSpan(EntryHeadBytesMax + bytes);
            var at = 0;
            room[at++] = (byte)cursor.Tree;
            Varint.Write(room, ref at, entry.Key.Length);
            Varint.Write(room, ref at, entry.Value.Length);
            entry.Key.CopyTo(room[at..]);
            entry.Value.CopyTo(room[(at + entry.Key.Length)..]);
            _piece.Advance(at + bytes);
        }
        _piece.Write([CollectionPiece.LastMark]);
        return 0;
    }
}
