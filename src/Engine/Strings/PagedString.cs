using System.Buffers.Binary;

namespace ShardStore.Engine;

/// <summary>A collection as a long string, of which a command reads and writes only the blocks that it needs. The tree
/// maps a block's number (u32, big-endian) to its bytes without the trailing zeros, so a block of zeros is absent. The
/// counters are the length of the string and the size of its blocks.</summary>
internal readonly struct PagedString(Collection collection)
{
    /// <summary>A string up to this length is rewritten as a whole, which costs about as much as changing a page.
    /// </summary>
    public const int PlainBytesMax = 16 << 10;

    /// <summary>For a string that is changed in parts. It fills a page of 4 KiB.</summary>
    public const int SmallBlockBytes = (4 << 10) - 16;

    /// <summary>For a string that is read as a whole, which then takes as few disk reads as a plain one.</summary>
    public const int LargeBlockBytes = (60 << 10) - 16;

    public Collection Collection => collection;

    public int Length { get => (int)collection.Counters[0]; set => collection.Counters[0] = value; }

    private int BlockBytes => (int)collection.Counters[1];

    private CountedTree Blocks => collection.Elements;

    /// <summary>Fills an empty collection with a value.</summary>
    public static PagedString Convert(Collection empty, ReadOnlySpan<byte> value, int blockBytes)
    {
        (empty.Counters[0], empty.Counters[1]) = (value.Length, blockBytes);
        var paged = new PagedString(empty);
        paged.Write(0, value);
        return paged;
    }

    /// <inheritdoc cref="StringValue.RunAt"/>
    public StringRun RunAt(int offset, int end)
    {
        var (number, at) = Math.DivRem(offset, BlockBytes);
        var key = KeyOf(number);
        var isStored = Blocks.TryGet(key, out var block);
        if (at < block.Length)
            return new StringRun(block[at..Math.Min(block.Length, at + end - offset)]);
        var next = number + 1L;
        if (!isStored && next * BlockBytes < end)
        {
            Blocks.Find(key, out var rank);
            next = Math.Max(next, rank < Blocks.Count ? BinaryPrimitives.ReadUInt32BigEndian(Blocks[rank].Key) : end);
        }
        return new StringRun(zeros: (int)Math.Min(end, next * BlockBytes) - offset);
    }

    /// <summary>The bytes must lie within the <see cref="Length"/>.</summary>
    public void Write(int offset, scoped ReadOnlySpan<byte> bytes)
    {
        for (var (number, at) = Math.DivRem(offset, BlockBytes); !bytes.IsEmpty; (number, at) = (number + 1, 0))
        {
            var part = bytes[..Math.Min(bytes.Length, BlockBytes - at)];
            var key = KeyOf(number);
            Blocks.TryGet(key, out var old);
            var block = collection.ValueRoom(Math.Max(old.Length, at + part.Length));
            old.CopyTo(block);
            block[old.Length..].Clear();
            part.CopyTo(block[at..]);
            if (block.LastIndexOfAnyExcept((byte)0) is >= 0 and var last)
                Blocks.Set(key, block[..(last + 1)]);
            else
                Blocks.Remove(key);
            bytes = bytes[part.Length..];
        }
    }

    private ReadOnlySpan<byte> KeyOf(int number)
    {
        var key = collection.KeyRoom(sizeof(uint));
        BinaryPrimitives.WriteInt32BigEndian(key, number);
        return key;
    }
}
