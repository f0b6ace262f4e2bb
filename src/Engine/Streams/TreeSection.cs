using System.Buffers.Binary;

namespace ShardStore.Engine;

/// <summary>The part of a tree whose keys begin with one number. Ranks are those of the whole tree, and each value is a
/// few varints unless it is accessed through <see cref="Tree"/>.</summary>
internal readonly struct TreeSection(Collection collection, CountedTree tree, long number)
{
    public CountedTree Tree => tree;
    public long Start => RankOf(Key([]));
    public long End => new TreeSection(collection, tree, number + 1).Start;
    public long Count => End - Start;

    /// <summary>A key is valid until the next one is built for the same collection.</summary>
    public ReadOnlySpan<byte> Key(scoped ReadOnlySpan<byte> name)
    {
        var key = collection.KeyRoom(sizeof(long) + name.Length);
        BinaryPrimitives.WriteInt64BigEndian(key, number);
        name.CopyTo(key[sizeof(long)..]);
        return key;
    }

    public ReadOnlySpan<byte> Key(StreamId id) => Key(id.Encode(stackalloc byte[StreamId.Bytes]));

    public long RankOf(StreamId id) => RankOf(Key(id));

    public long RankAfter(StreamId id) => id == StreamId.Max ? End : RankOf(id.Next);

    public ReadOnlySpan<byte> NameAt(long rank) => tree[rank].Key[sizeof(long)..];

    public StreamId IdAt(long rank) => StreamId.Decode(tree[rank].Key);

    public void Set(ReadOnlySpan<byte> key, params ReadOnlySpan<long> numbers)
    {
        Span<byte> value = stackalloc byte[numbers.Length * Varint.BytesMax];
        var length = 0;
        foreach (var each in numbers)
            Varint.Write(value, ref length, each);
        tree.Set(key, value[..length]);
    }

    public void Clear() => tree.RemoveRange(Start, Count);

    private long RankOf(ReadOnlySpan<byte> key)
    {
        tree.Find(key, out var rank);
        return rank;
    }
}
