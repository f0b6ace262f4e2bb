using System.Runtime.InteropServices;

namespace ShardStore.Engine;

/// <summary>The start of the first chunk of BF.SCANDUMP, in the layout of RedisBloom. The layers follow it.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal readonly record struct BloomHeader(long Count, int LayerCount, int Options, int Expansion)
{
    private const int EncodedBytes = 20;
    private const int ExactSize = 1;
    private const int WideHashes = 4;
    private const int NonScaling = 8;

    /// <summary>It is 0 for a filter that does not scale.</summary>
    public int EffectiveExpansion => (Options & NonScaling) == 0 ? Expansion : 0;

    public static BloomHeader Of(BloomFilter filter) => new(
        filter.Sum(static layer => layer.Count), filter.LayerCount,
        ExactSize | WideHashes | (filter.Expansion == 0 ? NonScaling : 0),
        filter.Expansion == 0 ? BloomOptions.Default.Expansion : (int)filter.Expansion);

    /// <summary>Fills an empty filter. Returns false, and does nothing, if the chunk is not a valid header.</summary>
    public static bool TryLoad(ReadOnlySpan<byte> chunk, BloomFilter filter)
    {
        if (!MemoryMarshal.TryRead(chunk, out BloomHeader header)
            || chunk.Length != EncodedBytes + ((long)header.LayerCount * BloomLayer.EncodedBytes))
            return false;
        var layers = MemoryMarshal.Cast<byte, BloomLayer>(chunk[EncodedBytes..]);
        if (!header.Describes(layers))
            return false;
        filter.Expansion = header.EffectiveExpansion;
        foreach (var layer in layers)
            filter.Append(layer);
        return true;
    }

    public byte[] Encode(ReadOnlySpan<BloomLayer> layers) =>
        [.. MemoryMarshal.AsBytes([this]), .. MemoryMarshal.AsBytes(layers)];

    public bool Describes(ReadOnlySpan<BloomLayer> layers)
    {
        var (count, bytes) = (0L, 0L);
        foreach (var layer in layers)
        {
            if (!layer.IsValid)
                return false;
            (count, bytes) = (count + layer.Count, bytes + layer.Bytes);
        }
        return count == Count && bytes <= BloomFilter.BytesMax && LayerCount is > 0 and <= BloomFilter.LayersMax
            && (Options & ~(ExactSize | NonScaling)) == WideHashes && Expansion is >= 0 and <= BloomFilter.ExpansionMax;
    }
}
