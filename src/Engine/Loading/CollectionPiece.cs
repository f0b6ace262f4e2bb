using System.Buffers.Binary;
using ShardStore.Storage.Files;
using static ShardStore.Engine.BulkRecord;
using static ShardStore.Engine.RdbReader;

namespace ShardStore.Engine;

/// <summary>Consecutive entries of a collection's trees, as they are stored. Appending them gives the same collection
/// as COPY does, whatever its type, and needs no search.
/// <para>Layout: the CRC32C of the rest (u32), the type (u8), the number of entries in the earlier pieces, the time at
/// which an element expires next, the number of counters, and those (i64). Each entry is the number of its tree (u8),
/// the lengths of its key and value, and those two. <see cref="LastMark"/> ends the last piece. Numbers without a
/// stated size are varints.</para></summary>
internal ref struct CollectionPiece
{
    public const byte LastMark = byte.MaxValue;

    private readonly ReadOnlySpan<byte> _bytes;
    private readonly long _dueAtMs;
    private readonly int _countersAt;
    private int _at = sizeof(uint) + 1;

    /// <exception cref="CommandException">The piece is malformed.</exception>
    public CollectionPiece(ReadOnlySpan<byte> bytes)
    {
        Require(bytes.Length > _at
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes) == Crc32C.Compute(bytes[sizeof(uint)..]));
        _bytes = bytes;
        Type = (KeyType)bytes[sizeof(uint)];
        Require(Type is > KeyType.String and <= KeyType.PagedString);
        (Start, _dueAtMs) = (ReadNumber(bytes, ref _at), ReadNumber(bytes, ref _at));
        Require(_dueAtMs == 0 || Type == KeyType.Hash);
        _countersAt = _at;
        _at = ReadCounters(stackalloc long[Collection.CountersMax]);
    }

    public KeyType Type { get; }

    /// <summary>The number of entries in the earlier pieces.</summary>
    public long Start { get; }

    /// <summary>Is known only after the entries have been read.</summary>
    private readonly bool IsLast => _at < _bytes.Length;

    /// <summary>Adds the entries to an <see cref="KeyType.Unfinished"/> collection, and gives it its type if they are
    /// the last. The structure of the trees is always valid afterward, but the content of the entries is trusted.
    /// </summary>
    public void AppendTo(Collection collection)
    {
        while (TryRead(out var number, out var entry))
        {
            var tree = collection.Tree(number);
            Require(tree.Count == 0 || tree[tree.Count - 1].Key.SequenceCompareTo(entry.Key) <= 0);
            tree.Append(entry);
        }
        if (!IsLast)
            return;
        Require(collection.Count > 0 || Type is KeyType.Stream or KeyType.PagedString);
        ReadCounters(collection.Counters);
        (collection.Type, collection.DueAtMs) = (Type, _dueAtMs);
    }

    public bool IsPartOf(Collection collection)
    {
        Span<long> counters = stackalloc long[Collection.CountersMax];
        ReadCounters(counters);
        if (collection.Type != Type || collection.DueAtMs != _dueAtMs || !collection.Counters.SequenceEqual(counters))
            return false;
        var cursor = new EntryCursor(collection, Start);
        while (TryRead(out var tree, out var entry))
        {
            if (!cursor.TryNext(out var stored) || cursor.Tree != tree || !stored.Key.SequenceEqual(entry.Key)
                || !stored.Value.SequenceEqual(entry.Value))
                return false;
        }
        return IsLast != cursor.TryNext(out _);
    }

    private readonly int ReadCounters(scoped Span<long> into)
    {
        var at = _countersAt;
        var count = ReadNumber(_bytes, ref at);
        Require(count <= into.Length && _bytes.Length - at >= count * sizeof(long));
        for (var i = 0; i < count; i++, at += sizeof(long))
            into[i] = BinaryPrimitives.ReadInt64LittleEndian(_bytes[at..]);
        return at;
    }

    private bool TryRead(out int tree, out TreeEntry entry)
    {
        entry = default;
        tree = 0;
        if (_bytes[_at..] is [] or [LastMark])
            return false;
        tree = _bytes[_at++];
        var (keyBytes, valueBytes) = (ReadNumber(_bytes, ref _at), ReadNumber(_bytes, ref _at));
        Require(tree < Collection.TreesMax && valueBytes <= _bytes.Length - _at - keyBytes);
        entry = new TreeEntry(_bytes.Slice(_at, (int)keyBytes), _bytes.Slice(_at + (int)keyBytes, (int)valueBytes));
        _at += (int)(keyBytes + valueBytes);
        return true;
    }
}

/// <summary>Walks the entries of all trees of a collection, one tree after the other.</summary>
internal struct EntryCursor(Collection collection, long start)
{
    private long _rank = start;

    /// <summary>The tree of the entry that was returned last.</summary>
    public int Tree { get; private set; }

    public bool TryNext(out TreeEntry entry)
    {
        for (; Tree < collection.TreeCount && _rank >= collection.Tree(Tree).Count; Tree++)
            _rank -= collection.Tree(Tree).Count;
        var isFound = Tree < collection.TreeCount;
        entry = isFound ? collection.Tree(Tree)[_rank++] : default;
        return isFound;
    }
}
