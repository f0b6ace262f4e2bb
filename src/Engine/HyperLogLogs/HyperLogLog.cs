using System.Buffers.Binary;
using System.Numerics;

namespace ShardStore.Engine;

/// <summary>The HyperLogLog algorithm with the parameters of Redis, so that values can be exchanged with it. The
/// estimator is the improved one from Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017).
/// </summary>
public static class HyperLogLog
{
    public const int RegisterCount = 1 << IndexBits;

    private const int IndexBits = 14;
    private const int RankBits = 64 - IndexBits;
    private const ulong HashSeed = 0xADC83B19;

    /// <summary>1 / (2 ln 2).</summary>
    private const double Alpha = 0.7213475204444817;

    /// <summary>Returns the register of an element, and the value that it must at least have.</summary>
    public static (int Index, byte Rank) Locate(ReadOnlySpan<byte> element)
    {
        var hash = MurmurHash64A(element, HashSeed);
        var zeros = Math.Min(BitOperations.TrailingZeroCount(hash >> IndexBits), RankBits);
        return ((int)(hash % RegisterCount), (byte)(zeros + 1));
    }

    /// <summary>Returns whether a register has changed.</summary>
    public static bool Add(Span<byte> registers, ReadOnlySpan<byte> element)
    {
        var (index, rank) = Locate(element);
        if (registers[index] >= rank)
            return false;
        registers[index] = rank;
        return true;
    }

    public static long Estimate(ReadOnlySpan<byte> registers)
    {
        const double m = RegisterCount;
        Span<int> histogram = stackalloc int[64];
        foreach (var rank in registers)
            histogram[rank]++;
        var sum = m * Tau(1 - (histogram[RankBits + 1] / m));
        for (var rank = RankBits; rank > 0; rank--)
            sum = (sum + histogram[rank]) / 2;
        sum += m * Sigma(histogram[0] / m);
        return (long)Math.Round(Alpha * m * m / sum, MidpointRounding.AwayFromZero);
    }

    /// <summary>PFSELFTEST: counts up to 32,768 elements, and checks the estimate and the encoding at each power of
    /// two.</summary>
    public static bool PassesSelfTest()
    {
        var (registers, decoded) = (new byte[RegisterCount], new byte[RegisterCount]);
        var encoded = new byte[HyperLogLogFormat.DenseBytes];
        for (var count = 1; count <= 2 * RegisterCount; count++)
        {
            Add(registers, [(byte)count, (byte)(count >> 8)]);
            if (!int.IsPow2(count))
                continue;
            Array.Clear(decoded);
            HyperLogLogFormat.MergeInto(decoded, HyperLogLogFormat.Encode(registers, forcesDense: false, encoded));
            // The standard error is 0.81 %.
            if (!decoded.SequenceEqual(registers) || Math.Abs(Estimate(registers) - count) > 0.05 * count)
                return false;
        }
        return true;
    }

    /// <summary>The correction for empty registers: x plus the sum of x^(2^k) * 2^(k-1).</summary>
    private static double Sigma(double x)
    {
        if (x == 1)
            return double.PositiveInfinity;
        var sum = x;
        for (double weight = 1, power = x * x; sum + (power * weight) != sum; weight *= 2, power *= power)
            sum += power * weight;
        return sum;
    }

    /// <summary>The correction for saturated registers: (1 - x - the sum of (1 - x^(2^-k))^2 * 2^-k) / 3.</summary>
    private static double Tau(double x)
    {
        var (sum, weight) = (1 - x, 1.0);
        for (var k = 0; k < 64; k++)
        {
            (x, weight) = (Math.Sqrt(x), weight / 2);
            sum -= (1 - x) * (1 - x) * weight;
        }
        return sum / 3;
    }

    internal static ulong MurmurHash64A(ReadOnlySpan<byte> bytes, ulong seed)
    {
        const ulong multiplier = 0xC6A4A7935BD1E995;
        var hash = seed ^ ((ulong)bytes.Length * multiplier);
        for (; bytes.Length >= 8; bytes = bytes[8..])
        {
            var word = BinaryPrimitives.ReadUInt64LittleEndian(bytes) * multiplier;
            hash = (hash ^ (Fold(word) * multiplier)) * multiplier;
        }
        for (var i = 0; i < bytes.Length; i++)
            hash ^= (ulong)bytes[i] << (8 * i);
        return Fold(Fold(bytes.IsEmpty ? hash : hash * multiplier) * multiplier);

        static ulong Fold(ulong value) => value ^ (value >> 47);
    }
}
