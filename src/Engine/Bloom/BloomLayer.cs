using System.Runtime.InteropServices;

namespace ShardStore.Engine;

/// <summary>Describes one of the fixed-size filters of which a scaling filter consists. Its bytes are the stored form,
/// and also the form in the header of BF.SCANDUMP, which is that of RedisBloom.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal record struct BloomLayer
{
    public const int EncodedBytes = 53;

    private const double Ln2 = 0.693147180559945;
    private const double Ln2Squared = 0.480453013918201;

    /// <summary>Enough for the smallest positive double.</summary>
    private const int HashesMax = 1100;

    public long Bytes;
    public long Bits;
    public long Count;
    public double ErrorRate;
    public double BitsPerItem;
    public int Hashes;
    public long Capacity;

    /// <summary>Old versions of RedisBloom round the bits up to this power of two. Otherwise it is 0.</summary>
    public byte BitsExponent;

    public readonly bool IsValid => Bytes is > 0 and <= BloomFilter.BytesMax && Bits == 8 * Bytes
        && ErrorRate is > 0 and < 1 && Hashes is > 0 and <= HashesMax && Capacity is > 0 and < 1L << 40
        && Count is >= 0 and < 1L << 40 && (BitsExponent == 0 || (BitsExponent < 63 && Bits == 1L << BitsExponent));

    /// <summary>The optimal size for a capacity and an error rate. The result may be invalid.</summary>
    public static BloomLayer For(long capacity, double errorRate)
    {
        if (errorRate <= 0)
            return default;
        var bitsPerItem = -PortableMath.Log(errorRate) / Ln2Squared;
        // The positions of an item are derived from two hashes. In a small layer they coincide more often than a low
        // error rate allows, so it gets more bits, up to 64 KiB.
        var bitsMin = Math.Clamp(Math.Sqrt(1.2 * capacity * bitsPerItem / errorRate), 1, 1 << 19);
        var bits = ((long)Math.Clamp(capacity * bitsPerItem, bitsMin, 1L << 60) + 63) & -64;
        return new BloomLayer
        {
            Bytes = bits / 8,
            Bits = bits,
            ErrorRate = errorRate,
            BitsPerItem = bitsPerItem,
            Hashes = (int)Math.Ceiling(Ln2 * bitsPerItem),
            Capacity = capacity,
        };
    }

    /// <summary>Each layer has half the error rate of the previous one, which bounds the sum of the rates. That sum
    /// would leave no margin for chance, so a further layer is sized for half its share.</summary>
    public readonly BloomLayer Next(long expansion)
    {
        var share = ErrorRate * BloomFilter.Tightening;
        return For(Capacity * expansion, share / 2) with { ErrorRate = share };
    }
}
