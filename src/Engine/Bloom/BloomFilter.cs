using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace ShardStore.Engine;

/// <summary>A collection as a scalable Bloom filter (Almeida et al., 2007). It sets the same bits as RedisBloom, so
/// that filters can be exchanged with it.
/// <para>The first tree lists the <see cref="BloomLayer"/> records. The second has their bits in blocks of one page,
/// by layer (u16) and block number (u32), both big-endian. Blocks of zeros are absent. The only counter is the
/// expansion, which is 0 if the filter does not scale.</para></summary>
internal struct BloomFilter(Collection collection)
{
    public const long BytesMax = 2L << 30;
    public const int LayersMax = 1024;
    public const int ExpansionMax = 32_768;
    public const double Tightening = 0.5;
    public const string TooLarge = "ERR the filter would exceed 2 GiB or 1024 sub-filters";

    private const int BlockBytes = 1000;
    private const ulong HashSeed = 0xC6A4A7935BD1E995;
    private const int ProbesMax = 1 << 24;

    private int _probes;

    public readonly Collection Collection => collection;

    public readonly ref long Expansion => ref collection.Counters[0];

    public readonly int LayerCount => (int)collection.Count;

    private readonly CountedTree Blocks => collection.Tree(1);

    public readonly BloomLayer this[int index] => MemoryMarshal.Read<BloomLayer>(collection.Elements[index].Value);

    public readonly long Sum(Func<BloomLayer, long> part)
    {
        long sum = 0;
        for (var i = 0; i < LayerCount; i++)
            sum += part(this[i]);
        return sum;
    }

    public readonly void Append(BloomLayer layer) =>
        collection.Elements.InsertAt(LayerCount, MemoryMarshal.AsBytes([layer]));

    public bool Contains(ReadOnlySpan<byte> item) => Contains(HashOf(item));

    /// <summary>Returns false if the item seems to be present. If it throws, it has changed nothing.</summary>
    public bool Add(ReadOnlySpan<byte> item)
    {
        var hash = HashOf(item);
        if (Contains(hash))
            return false;
        var layer = this[LayerCount - 1];
        if (layer.Count >= layer.Capacity)
        {
            CommandException.ThrowIf(Expansion == 0, "ERR non scaling filter is full");
            layer = layer.Next(Expansion);
            if (!layer.IsValid || LayerCount == LayersMax || Sum(static each => each.Bytes) + layer.Bytes > BytesMax)
                throw new CommandException(TooLarge);
            Append(layer);
        }
        for (var i = 0; i < layer.Hashes; i++, _probes++)
        {
            var (offset, mask) = Locate(layer, hash, i);
            if (ByteAt(LayerCount - 1, offset) is var old && (old & mask) == 0)
                Write(LayerCount - 1, offset, [(byte)(old | mask)]);
        }
        layer.Count++;
        collection.Elements.ReplaceAt(LayerCount - 1, MemoryMarshal.AsBytes([layer]));
        return true;
    }

    /// <summary>Returns the bytes from an offset to the end of its block. They are valid until the next call.</summary>
    public readonly ReadOnlySpan<byte> Read(int layer, long offset) =>
        CopyBlock(layer, offset)[(int)(offset % BlockBytes)..];

    public readonly void Write(int layer, long offset, scoped ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var block = CopyBlock(layer, offset);
            var target = block[(int)(offset % BlockBytes)..];
            var part = bytes[..Math.Min(bytes.Length, target.Length)];
            if (!target.StartsWith(part))
            {
                part.CopyTo(target);
                Blocks.Set(KeyOf(layer, offset), block);
            }
            offset += part.Length;
            bytes = bytes[part.Length..];
        }
    }

    private static (long Offset, int Mask) Locate(in BloomLayer layer, (ulong Start, ulong Step) hash, int index)
    {
        var bit = (hash.Start + ((ulong)index * hash.Step)) % (ulong)layer.Bits;
        return ((long)(bit / 8), 1 << (int)(bit % 8));
    }

    private readonly (ulong Start, ulong Step) HashOf(ReadOnlySpan<byte> item)
    {
        collection.Keys.Budget.Charge(item.Length);
        var start = HyperLogLog.MurmurHash64A(item, HashSeed);
        return (start, HyperLogLog.MurmurHash64A(item, start));
    }

    private bool Contains((ulong Start, ulong Step) hash)
    {
        if (_probes > ProbesMax)
            throw new CommandException($"ERR the command tests more than {ProbesMax} bits; send fewer items at a time");
        for (var index = LayerCount - 1; index >= 0; index--)
        {
            var (layer, set) = (this[index], 0);
            while (set < layer.Hashes && Locate(layer, hash, set) is var (at, mask) && (ByteAt(index, at) & mask) != 0)
                set++;
            _probes += set + 1;
            if (set == layer.Hashes)
                return true;
        }
        return false;
    }

    private readonly int ByteAt(int layer, long offset) =>
        Blocks.TryGet(KeyOf(layer, offset), out var block) ? block[(int)(offset % BlockBytes)] : 0;

    private readonly Span<byte> CopyBlock(int layer, long offset)
    {
        var copy = collection.ValueRoom((int)Math.Min(BlockBytes, this[layer].Bytes - offset + (offset % BlockBytes)));
        if (Blocks.TryGet(KeyOf(layer, offset), out var block))
            block.CopyTo(copy);
        else
            copy.Clear();
        return copy;
    }

    private readonly ReadOnlySpan<byte> KeyOf(int layer, long offset)
    {
        var key = collection.KeyRoom(sizeof(ushort) + sizeof(uint));
        BinaryPrimitives.WriteUInt16BigEndian(key, (ushort)layer);
        BinaryPrimitives.WriteUInt32BigEndian(key[sizeof(ushort)..], (uint)(offset / BlockBytes));
        return key;
    }
}
