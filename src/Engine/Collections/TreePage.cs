using System.Buffers.Binary;

namespace ShardStore.Engine;

/// <summary>An element of a <see cref="CountedTree"/>. It is valid until the next call to that tree.</summary>
internal readonly ref struct TreeEntry(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
{
    public ReadOnlySpan<byte> Key { get; } = key;
    public ReadOnlySpan<byte> Value { get; } = value;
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
            return new TreeEntry(_bytes.AsSpan(at..valueAt), _bytes.AsSpan(valueAt.._starts[index + 1]));
        }
    }

    public bool HasRoomFor(int keyBytes, int valueBytes) => Bytes + WithSize(SizeOf(keyBytes, valueBytes)) <= BytesMax;

    public void Reset(int height = 0, long number = Unnumbered)
    {
        (Height, Number, Count, IsDirty, StoredBytes, _sizesBytes, _sum) = (height, number, 0, false, 0, 0, 0);
        if (_bytes.Length > KeptBytesMax)
            _bytes = new byte[2 * BytesMax];
    }

    /// <summary>Ignores what follows the page.</summary>
    public void Decode(ReadOnlySpan<byte> stored, long number)
    {
        Reset(stored[0], number);
        int count = BinaryPrimitives.ReadUInt16LittleEndian(stored[1..]);
        Reserve(count, 0);
        (Count, _sizesBytes) = (count, EntrySizes.Read(stored[HeaderBytes..], _starts.AsSpan(0, count + 1)));
        var entries = stored[(HeaderBytes + _sizesBytes)..Bytes];
        Reserve(count, End);
        entries[..End].CopyTo(_bytes);
        _sum = IsLeaf ? 0 : BinaryPrimitives.ReadInt64LittleEndian(entries[End..]);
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
        var old = this[index].Value;
        if (old.SequenceEqual(value))
            return;
        var growth = value.Length - old.Length;
        _sizesBytes += Varint.SizeOf(SizeAt(index) + growth) - Varint.SizeOf(SizeAt(index));
        Reserve(Count, End + growth);
        MoveEntries(index + 1, growth);
        value.CopyTo(_bytes.AsSpan(_starts[index + 1] - value.Length));
    }

    public void Remove(int index, int count = 1)
    {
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

    public long ElementsBefore(int index)
    {
        long sum = 0;
        for (var i = 0; i < index; i++)
            sum += ElementsAt(i);
        return sum;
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
        return own < prefix ? -1 : own > prefix ? 1 : _bytes.AsSpan(at, length).SequenceCompareTo(key);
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
