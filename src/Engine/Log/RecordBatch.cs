using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Receives the changes to a store, in their order. Spans are valid during the call only.</summary>
public interface IRecordMirror
{
    void Put(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence);

    void Delete(KeySpace space, ReadOnlySpan<byte> key);

    /// <summary>All keys of clients were deleted, or two databases were swapped.</summary>
    void Clear();
}

/// <summary>Changes on their way from one store to another one of the same process. It is never stored or sent.
/// </summary>
public sealed class RecordBatch
{
    private const int Deleted = -1;
    private const int PrefetchedRecords = 8;
    private const int KeptBytesMax = 4 << 20;
    private ArrayBufferWriter<byte> _bytes = new();

    public int Bytes => _bytes.WrittenCount;

    internal void Put(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence) =>
        Add(new Head(expireAtMs, sequence, key.Length, value.Length, space), key, value);

    internal void Delete(KeySpace space, ReadOnlySpan<byte> key) =>
        Add(new Head(0, 0, key.Length, Deleted, space), key, []);

    /// <summary>Replays the changes, and leaves the batch empty.</summary>
    /// <param name="target">Receives them.</param>
    /// <param name="store">The target writes to it. Its index is prefetched, so that the cache misses overlap.</param>
    internal void MoveTo(IRecordMirror target, IKeyValueStore store)
    {
        ReadOnlySpan<byte> rest = _bytes.WrittenSpan, ahead = rest;
        for (var lead = 0; !rest.IsEmpty; lead--)
        {
            for (; lead < PrefetchedRecords && !ahead.IsEmpty; lead++)
                store.PrefetchIndex(Take(ref ahead, out var next, out _).Space, next);
            var head = Take(ref rest, out var key, out var value);
            if (head.ValueBytes == Deleted)
                target.Delete(head.Space, key);
            else
                target.Put(head.Space, key, value, head.ExpireAtMs, head.Sequence);
        }
        if (_bytes.Capacity > KeptBytesMax)
            _bytes = new();
        _bytes.ResetWrittenCount();
    }

    private static Head Take(ref ReadOnlySpan<byte> rest, out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        var head = MemoryMarshal.Read<Head>(rest);
        key = rest.Slice(Unsafe.SizeOf<Head>(), head.KeyBytes);
        value = rest.Slice(Unsafe.SizeOf<Head>() + key.Length, Math.Max(0, head.ValueBytes));
        rest = rest[(Unsafe.SizeOf<Head>() + key.Length + value.Length)..];
        return head;
    }

    private void Add(in Head head, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _bytes.Write(MemoryMarshal.AsBytes(new ReadOnlySpan<Head>(in head)));
        _bytes.Write(key);
        _bytes.Write(value);
    }

    private readonly record struct Head(long ExpireAtMs, ulong Sequence, int KeyBytes, int ValueBytes, KeySpace Space);
}
