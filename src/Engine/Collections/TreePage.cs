using System.Buffers.Binary;

namespace ShardStore.Engine;

/// <summary>An element of a <see cref="CountedTree"/>. It is valid until the next call to that tree.</summary>
internal readonly ref struct TreeEntry(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
{
    private readonly ReadOnlySpan<byte> _value = value;

    public ReadOnlySpan<byte> Key { get; } = key;
    public ReadOnlySpan<byte> Value => Unread is null ? _value : Unread.ReadRest()[0].Value;

    /// <summary>The page of a long element whose value has not been read yet.</summary>
    public TreePage? Unread { private get; init; }

    public bool HasValue(scoped ReadOnlySpan<byte> other) =>
        (Unread is null || Unread.ValueBytesAt(0) == other.Length) && Value.SequenceEqual(other);
}

/// <summary>One node of a <see cref="CountedTree"/>. It is stored as the height (u8, 0 for a leaf), the number of
/// entries (u16), their sizes (varints) and the entries. An entry is the length of its key (varint), the key and the
/// value.
/// <para>In an inner page, the key is a lower bound for a child's keys, which is empty for the first child, and the
/// value is the child's page number (u48) and its number of elements (u48). An inner page ends with its total number of
/// elements (i64).</para></summary>
internal sealed class TreePage
{
    /// <summary>A page is split beyond this size, so a larger element has a leaf to itself.</summary>
    public const int BytesMax = 1024;

    /// <summary>A root may be larger, because changing a head of this size costs less than changing one more page.
    /// </summary>
    public const int RootBytesMax = 2 * BytesMax;

    /// <summary>The number of a root, which is stored in the collection's head, and of an unused page.</summary>
    public const long Unnumbered = 0;

    private const int HeaderBytes = 3;
    private const int ChildBytes = 12;
    private const int KeptBytesMax = 64 * BytesMax;

    private byte[] _bytes = new byte[128];

    // Where each entry begins, followed by the end of the last one.
    private int[] _starts = [0];
    private int _sizesBytes;
    private long _sum;

    // Is set while only the first bytes of the page's single entry are here.
    private CollectionPages? _rest;
    private int _readBytes;

    public long Number { get; set; }
    public int Height { get; private set; }
    public int Count { get; private set; }
    public bool IsDirty { get; set; }

    /// <summary>The size of the page's record, or 0 if it has none yet.</summary>
    public int StoredBytes { get; set; }

    public int Bytes => HeaderBytes + _sizesBytes + End + SumBytes;
    public bool IsLeaf => Height == 0;
    public bool MustSplit => Bytes > BytesMax && Count >= 2 * EntriesMin;

    /// <summary>The number of elements in the page and below it.</summary>
    public long Elements => IsLeaf ? Count : _sum;

    /// <summary>A split leaves an inner page two children, which bounds the height even with very long keys.</summary>
    private int EntriesMin => IsLeaf ? 1 : 2;

    private int End => _starts[Count];
    private int SumBytes => IsLeaf ? 0 : sizeof(long);

    public TreeEntry this[int index]
    {
        get
        {
            var at = _starts[index];
            var valueAt = (int)Varint.Read(_bytes, ref at) + at;
            return _rest is null ? new(_bytes.AsSpan(at..valueAt), _bytes.AsSpan(valueAt.._starts[index + 1]))
                : valueAt <= _readBytes ? new TreeEntry(_bytes.AsSpan(at..valueAt), []) { Unread = this }
                : ReadRest()[index];
        }
    }

    public int ValueBytesAt(int index)
    {
        var at = _starts[index];
        return _starts[index + 1] - (int)Varint.Read(_bytes, ref at) - at;
    }

    /// <summary>As much of an entry's key as is needed to compare it with another one.</summary>
    public ReadOnlySpan<byte> KeyBeside(int index, scoped ReadOnlySpan<byte> other) =>
        KeyStart(index, other.Length + 1);

    public ReadOnlySpan<byte> KeyStart(int index, int bytesMax)
    {
        var at = _starts[index];
        var length = Math.Min((int)Varint.Read(_bytes, ref at), bytesMax);
        if (_rest is not null && at + length > _readBytes)
            ReadRest();
        return _bytes.AsSpan(at, length);
    }

    public bool HasRoomFor(int keyBytes, int valueBytes) => Bytes + WithSize(SizeOf(keyBytes, valueBytes)) <= BytesMax;

    public void Reset(int height = 0, long number = Unnumbered)
    {
        (Height, Number, Count, IsDirty, StoredBytes, _sizesBytes, _sum) = (height, number, 0, false, 0, 0, 0);
        _rest = null;
        if (_bytes.Length > KeptBytesMax)
            _bytes = new byte[2 * BytesMax];
    }

    /// <summary>Gives up the room that a larger page has left behind. The entries must fit into what remains.</summary>
    public void LimitSpareRoom(int bytesMax)
    {
        if (_bytes.Length > bytesMax)
            Array.Resize(ref _bytes, bytesMax);
    }

    /// <summary>Ignores what follows the page. Of a leaf with one entry, the beginning is enough if
    /// <paramref name="rest"/> can supply the other bytes.</summary>
    public void Decode(ReadOnlySpan<byte> stored, long number, CollectionPages? rest = null)
    {
        Reset(stored[0], number);
        int count = BinaryPrimitives.ReadUInt16LittleEndian(stored[1..]);
        Reserve(count, 0);
        (Count, _sizesBytes) = (count, EntrySizes.Read(stored[HeaderBytes..], _starts.AsSpan(0, count + 1)));
        var entries = stored[(HeaderBytes + _sizesBytes)..];
        (_rest, _readBytes) = entries.Length < End && rest is not null ? (rest, entries.Length) : (null, End);
        Reserve(count, _readBytes);
        entries[.._readBytes].CopyTo(_bytes);
        _sum = IsLeaf ? 0 : BinaryPrimitives.ReadInt64LittleEndian(entries[End..]);
    }

    public TreePage ReadRest()
    {
        _rest?.ReadRest(this);
        return this;
    }

    /// <summary>Writes the stored form, and fills the rest with zeros.</summary>
    public void Encode(Span<byte> into)
    {
        into[0] = (byte)Height;
        BinaryPrimitives.WriteUInt16LittleEndian(into[1..], (ushort)Count);
        EntrySizes.Write(_starts.AsSpan(0, Count + 1), into[HeaderBytes..]);
        _bytes.AsSpan(0, End).CopyTo(into[(HeaderBytes + _sizesBytes)..]);
        if (!IsLeaf)
            BinaryPrimitives.WriteInt64LittleEndian(into[(Bytes - SumBytes)..], _sum);
        into[Bytes..].Clear();
    }

    /// <summary>Finds the first entry whose key is not below the given one, and returns whether they are equal.
    /// </summary>
    public bool Find(ReadOnlySpan<byte> key, out int index)
    {
        var (low, high) = (0, Count);
        var prefix = PrefixOf(key);
        while (low < high)
        {
            index = (low + high) >> 1;
            var order = Compare(index, key, prefix);
            if (order == 0)
                return true;
            (low, high) = order < 0 ? (index + 1, high) : (low, index);
        }
        index = low;
        return false;
    }

    public void Insert(int index, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        ReadRest();
        var (at, size) = (_starts[index], SizeOf(key.Length, value.Length));
        Reserve(Count + 1, End + size);
        _starts.AsSpan(index..++Count).CopyTo(_starts.AsSpan(index + 1));
        MoveEntries(index + 1, size);
        Varint.Write(_bytes, ref at, key.Length);
        key.CopyTo(_bytes.AsSpan(at));
        value.CopyTo(_bytes.AsSpan(at + key.Length));
        _sizesBytes += Varint.SizeOf(size);
        _sum += IsLeaf ? 0 : ElementsAt(index);
    }

    /// <summary>Only for a leaf. Does nothing if the entry already has that value.</summary>
    public void SetValue(int index, ReadOnlySpan<byte> value)
    {
        var old = this[index];
        if (old.HasValue(value))
            return;
        if (_rest is not null)
        {
            var key = old.Key.ToArray();
            Remove(index);
            Insert(index, key, value);
            return;
        }
        var growth = value.Length - ValueBytesAt(index);
        _sizesBytes += Varint.SizeOf(SizeAt(index) + growth) - Varint.SizeOf(SizeAt(index));
        Reserve(Count, End + growth);
        MoveEntries(index + 1, growth);
        value.CopyTo(_bytes.AsSpan(_starts[index + 1] - value.Length));
    }

    public void Remove(int index, int count = 1)
    {
        if (_rest is not null && count == Count)
        {
            (Count, IsDirty, _sizesBytes, _rest) = (0, true, 0, null);
            return;
        }
        for (var i = index; i < index + count; i++)
        {
            _sizesBytes -= Varint.SizeOf(SizeAt(i));
            _sum -= IsLeaf ? 0 : ElementsAt(i);
        }
        MoveEntries(index + count, _starts[index] - _starts[index + count]);
        _starts.AsSpan((index + count)..(Count + 1)).CopyTo(_starts.AsSpan(index));
        Count -= count;
    }

    /// <summary>Moves the entries from <paramref name="index"/> on to the end of another page.</summary>
    public void MoveTo(TreePage target, int index)
    {
        for (var i = index; i < Count; i++)
            target.Insert(target.Count, this[i].Key, this[i].Value);
        Remove(index, Count - index);
    }

    /// <summary>Where to cut so that the right part is as large as possible within <paramref name="bytes"/>.</summary>
    public int SplitPoint(int bytes)
    {
        var (index, left) = (Count, bytes - HeaderBytes - SumBytes);
        while (index > EntriesMin && ((left -= WithSize(SizeAt(index - 1))) >= 0 || index > Count - EntriesMin))
            index--;
        return index;
    }

    public long ChildAt(int index) =>
        BinaryPrimitives.ReadInt64LittleEndian(_bytes.AsSpan(_starts[index + 1] - ChildBytes)) << 16 >>> 16;

    public long ElementsAt(int index) => BinaryPrimitives.ReadInt64LittleEndian(LastWordOf(index)) >>> 16;

    /// <summary>Counts from the nearer end.</summary>
    public long ElementsBefore(int index)
    {
        var (sum, isFront) = (0L, index <= Count / 2);
        for (var (i, end) = isFront ? (0, index) : (index, Count); i < end; i++)
            sum += ElementsAt(i);
        return isFront ? sum : _sum - sum;
    }

    /// <summary>Finds the child that has a rank, and makes the rank relative to it. The rank after the last element
    /// belongs to the last child.</summary>
    public int FindChild(ref long rank)
    {
        var child = 0;
        if (rank <= _sum / 2)
        {
            for (; child < Count - 1 && ElementsAt(child) is var elements && elements <= rank; child++)
                rank -= elements;
            return child;
        }
        for ((child, rank) = (Count - 1, rank - _sum); (rank += ElementsAt(child)) < 0;)
            child--;
        return child;
    }

    public void AddElements(int index, long change)
    {
        var word = LastWordOf(index);
        BinaryPrimitives.WriteInt64LittleEndian(word, BinaryPrimitives.ReadInt64LittleEndian(word) + (change << 16));
        _sum += change;
        IsDirty = true;
    }

    public void InsertChild(int index, ReadOnlySpan<byte> lowerBound, long number, long elements)
    {
        Span<byte> child = stackalloc byte[ChildBytes];
        BinaryPrimitives.WriteInt64LittleEndian(child, number);
        Insert(index, lowerBound, child);
        AddElements(index, elements);
    }

    public void SetLowerBound(int index, ReadOnlySpan<byte> lowerBound)
    {
        var (number, elements) = (ChildAt(index), ElementsAt(index));
        Remove(index);
        InsertChild(index, lowerBound, number, elements);
    }

    private static int SizeOf(int keyBytes, int valueBytes) => Varint.SizeOf(keyBytes) + keyBytes + valueBytes;

    private static int WithSize(int entryBytes) => Varint.SizeOf(entryBytes) + entryBytes;

    /// <summary>The first four bytes, padded with zeros. They decide most comparisons of keys.</summary>
    private static uint PrefixOf(ReadOnlySpan<byte> key)
    {
        if (BinaryPrimitives.TryReadUInt32BigEndian(key, out var prefix))
            return prefix;
        for (var i = 0; i < sizeof(uint); i++)
            prefix = (prefix << 8) | (i < key.Length ? key[i] : 0u);
        return prefix;
    }

    private int Compare(int index, ReadOnlySpan<byte> key, uint prefix)
    {
        var at = _starts[index];
        var length = (int)Varint.Read(_bytes, ref at);
        var mask = (uint)(0xFFFF_FFFF_0000_0000 >> (8 * Math.Min(length, sizeof(uint))));
        var own = BinaryPrimitives.ReadUInt32BigEndian(_bytes.AsSpan(at)) & mask;
        return own < prefix ? -1 : own > prefix ? 1 : KeyBeside(index, key).SequenceCompareTo(key);
    }

    private int SizeAt(int index) => _starts[index + 1] - _starts[index];

    private void MoveEntries(int first, int distance)
    {
        IsDirty = true;
        if (distance == 0)
            return;
        _bytes.AsSpan(_starts[first]..End).CopyTo(_bytes.AsSpan(_starts[first] + distance));
        EntrySizes.Shift(_starts.AsSpan(first..(Count + 1)), distance);
    }

    private Span<byte> LastWordOf(int index) => _bytes.AsSpan(_starts[index + 1] - sizeof(long), sizeof(long));

    private void Reserve(int count, int bytes)
    {
        if (count >= _starts.Length)
            Array.Resize(ref _starts, 2 * count);
        // The prefix of a short key is read beyond its end.
        if (bytes + sizeof(uint) > _bytes.Length)
            Array.Resize(ref _bytes, bytes + Math.Min(bytes, BytesMax));
    }
}
