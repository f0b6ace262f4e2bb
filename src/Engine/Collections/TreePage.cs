using System.Buffers.Binary;

namespace ShardStore.Engine;

/// <summary>An element of a <see cref="CountedTree"/>. It is valid until the next call to that tree.</summary>
internal readonly ref struct TreeEntry(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
{
    public ReadOnlySpan<byte> Key { get; } = key;
    public ReadOnlySpan<byte> Value { get; } = value;
}

/// <summary>One node of a <see cref="CountedTree"/>, edited in its stored form: the height (u8, 0 for a leaf), the
/// number of entries (u16), and for each entry the lengths of its key and value (varints), the key and the value. In an
/// inner page, the key is a lower bound for a child's keys, which is empty for the first child, and the value is the
/// child's page number (u48) and its number of elements (u48).</summary>
internal sealed class TreePage
{
    /// <summary>A page is split beyond this size, so a larger element has a leaf to itself.</summary>
    public const int BytesMax = 1024;

    /// <summary>The number of a root, which is stored in the collection's head, and of an unused page.</summary>
    public const long Unnumbered = 0;

    private const int HeaderBytes = 3;
    private const int ChildBytes = 12;
    private const int KeptBytesMax = 16 * BytesMax;

    private byte[] _bytes = new byte[128];

    // Where each entry begins, followed by the end of the last one.
    private int[] _starts = [HeaderBytes, 0, 0, 0, 0, 0, 0, 0];

    public long Number { get; set; }
    public int Height { get; private set; }
    public int Count { get; private set; }
    public bool IsDirty { get; set; }

    /// <summary>The size of the page's record, or 0 if it has none yet.</summary>
    public int StoredBytes { get; set; }

    public int Bytes => _starts[Count];
    public bool IsLeaf => Height == 0;
    public bool MustSplit => Bytes > BytesMax && Count >= 2 * EntriesMin;

    /// <summary>The number of elements in the page and below it.</summary>
    public long Elements => IsLeaf ? Count : ElementsBefore(Count);

    /// <summary>A split leaves an inner page two children, which bounds the height even with very long keys.</summary>
    private int EntriesMin => IsLeaf ? 1 : 2;

    public TreeEntry this[int index]
    {
        get
        {
            var at = _starts[index];
            var keyBytes = (int)Varint.Read(_bytes, ref at);
            var valueBytes = (int)Varint.Read(_bytes, ref at);
            return new TreeEntry(_bytes.AsSpan(at, keyBytes), _bytes.AsSpan(at + keyBytes, valueBytes));
        }
    }

    public static int SizeOf(int keyBytes, int valueBytes) =>
        Varint.SizeOf(keyBytes) + Varint.SizeOf(valueBytes) + keyBytes + valueBytes;

    public void Reset(int height = 0, long number = Unnumbered)
    {
        (Height, Number, Count, IsDirty, StoredBytes) = (height, number, 0, false, 0);
        if (_bytes.Length > KeptBytesMax)
            _bytes = new byte[2 * BytesMax];
    }

    /// <summary>Ignores what follows the last entry.</summary>
    public void Decode(ReadOnlySpan<byte> stored, long number)
    {
        Reset(stored[0], number);
        int count = BinaryPrimitives.ReadUInt16LittleEndian(stored[1..]);
        Reserve(count, 0);
        var at = HeaderBytes;
        foreach (ref var end in _starts.AsSpan(1, count))
        {
            var length = Varint.Read(stored, ref at) + Varint.Read(stored, ref at);
            end = at += (int)length;
        }
        Reserve(count, at);
        stored[..at].CopyTo(_bytes);
        Count = count;
    }

    /// <summary>Returns the stored form, padded with zeros to <paramref name="length"/>.</summary>
    public ReadOnlySpan<byte> Encode(int length)
    {
        Reserve(Count, length);
        _bytes[0] = (byte)Height;
        BinaryPrimitives.WriteUInt16LittleEndian(_bytes.AsSpan(1), (ushort)Count);
        _bytes.AsSpan(Bytes..length).Clear();
        return _bytes.AsSpan(0, length);
    }

    /// <summary>Finds the first entry whose key is not below the given one, and returns whether they are equal.
    /// </summary>
    public bool Find(ReadOnlySpan<byte> key, out int index)
    {
        var (low, high) = (0, Count);
        while (low < high)
        {
            index = (low + high) >> 1;
            var order = this[index].Key.SequenceCompareTo(key);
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
        Reserve(Count + 1, Bytes + size);
        _bytes.AsSpan(at..Bytes).CopyTo(_bytes.AsSpan(at + size));
        for (var i = ++Count; i > index; i--)
            _starts[i] = _starts[i - 1] + size;
        Varint.Write(_bytes, ref at, key.Length);
        Varint.Write(_bytes, ref at, value.Length);
        key.CopyTo(_bytes.AsSpan(at));
        value.CopyTo(_bytes.AsSpan(at + key.Length));
        IsDirty = true;
    }

    public void Remove(int index, int count = 1)
    {
        var (from, to) = (_starts[index], _starts[index + count]);
        _bytes.AsSpan(to..Bytes).CopyTo(_bytes.AsSpan(from));
        Count -= count;
        for (var i = index + 1; i <= Count; i++)
            _starts[i] = _starts[i + count] - (to - from);
        IsDirty = true;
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
        var index = Count - EntriesMin;
        while (index > EntriesMin && HeaderBytes + Bytes - _starts[index - 1] <= bytes)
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

    private Span<byte> LastWordOf(int index) => _bytes.AsSpan(_starts[index + 1] - sizeof(long), sizeof(long));

    private void Reserve(int count, int bytes)
    {
        if (count >= _starts.Length)
            Array.Resize(ref _starts, 2 * count);
        if (bytes > _bytes.Length)
            Array.Resize(ref _bytes, bytes + Math.Min(bytes, BytesMax));
    }
}
