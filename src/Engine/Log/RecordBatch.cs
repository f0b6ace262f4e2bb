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
    private const int KeptBytesMax = 4 << 20;
    private ArrayBufferWriter<byte> _bytes = new();

    public int Bytes => _bytes.WrittenCount;

    internal void Put(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence) =>
        Add(new Head(expireAtMs, sequence, key.Length, value.Length, space), key, value);

    internal void Delete(KeySpace space, ReadOnlySpan<byte> key) =>
        Add(new Head(0, 0, key.Length, Deleted, space), key, []);

    /// <summary>Replays the changes, and leaves the batch empty.</summary>
    internal void MoveTo(IRecordMirror target)
    {
        for (var rest = _bytes.WrittenSpan; !rest.IsEmpty;)
        {
            var head = MemoryMarshal.Read<Head>(rest);
            var key = rest.Slice(Unsafe.SizeOf<Head>(), head.KeyBytes);
            rest = rest[(Unsafe.SizeOf<Head>() + key.Length)..];
            if (head.ValueBytes == Deleted)
            {
                target.Delete(head.Space, key);
                continue;
            }
            target.Put(head.Space, key, rest[..head.ValueBytes], head.ExpireAtMs, head.Sequence);
            rest = rest[head.ValueBytes..];
        }
        if (_bytes.Capacity > KeptBytesMax)
            _bytes = new();
        _bytes.ResetWrittenCount();
    }

    private void Add(in Head head, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _bytes.Write(MemoryMarshal.AsBytes(new ReadOnlySpan<Head>(in head)));
        _bytes.Write(key);
        _bytes.Write(value);
    }

    private readonly record struct Head(long ExpireAtMs, ulong Sequence, int KeyBytes, int ValueBytes, KeySpace Space);
}
