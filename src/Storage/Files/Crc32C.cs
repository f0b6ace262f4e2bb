using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ShardStore.Storage.Files;

/// <summary>CRC32C (Castagnoli), the checksum of everything we write to disk or to a peer. Long inputs use
/// <see cref="Crc32CFolding"/> if the CPU supports it. For an input in several parts, begin with <see cref="Seed"/> and
/// end with <see cref="Finish"/>.</summary>
public static class Crc32C
{
    public const uint Seed = 0xFFFF_FFFF;

    // The instruction takes three cycles, but one can start in every cycle. Three adjacent blocks are therefore summed
    // at the same time. Joining their sums costs as much as a short block does, and three long ones fit into 1 KiB.
    private const int ShortBlockBytes = 80;
    private const int LongBlockBytes = 336;

    /// <summary>The generator polynomial, and the polynomial x. The highest bit is the lowest coefficient.</summary>
    private const uint Polynomial = 0x82F6_3B78;
    private const uint X = 0x4000_0000;

    /// <summary>What a running checksum is multiplied by when 1, 2, 4 and so on zero bytes are appended.</summary>
    private static readonly uint[] s_zerosFactors = ZerosFactors();

    // For each byte of a running checksum, what a block of zeros turns it into.
    private static readonly uint[] s_shortShifts = ShiftTable(ShortBlockBytes);
    private static readonly uint[] s_longShifts = ShiftTable(LongBlockBytes);

    /// <param name="bytes">What it is of.</param>
    /// <param name="before">The checksum of the bytes before them.</param>
    public static uint Compute(ReadOnlySpan<byte> bytes, uint before = 0) => Finish(Append(~before, bytes));

    public static uint Finish(uint running) => ~running;

    // Precompiled code would make a call for every eight bytes, and recovery verifies all stored data.
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static uint Append(uint running, ReadOnlySpan<byte> bytes)
    {
        if (!Crc32CFolding.IsSupported || bytes.Length < Crc32CFolding.BytesMin)
            return AppendWords(running, bytes);
        var folded = bytes.Length & -Crc32CFolding.StepBytes;
        return AppendWords(Crc32CFolding.Append(running, bytes[..folded]), bytes[folded..]);
    }

    public static uint Append(uint running, ulong value) => BitOperations.Crc32C(running, value);

    public static uint Append(uint running, byte value) => BitOperations.Crc32C(running, value);

    /// <summary>Appends bytes without reading them again, given that they have turned another running checksum from
    /// <paramref name="before"/> into <paramref name="after"/>. That works because a CRC is linear.</summary>
    internal static uint AppendSummed(uint running, int length, uint before, uint after)
    {
        running ^= before;
        for (; length != 0; length &= length - 1)
            running = Multiply(running, s_zerosFactors[BitOperations.TrailingZeroCount(length)]);
        return running ^ after;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    internal static uint AppendWords(uint running, ReadOnlySpan<byte> bytes)
    {
        if (BitConverter.IsLittleEndian && bytes.Length >= 3 * ShortBlockBytes)
        {
            running = AppendBlocks(running, ref bytes, LongBlockBytes, s_longShifts);
            running = AppendBlocks(running, ref bytes, ShortBlockBytes, s_shortShifts);
        }
        while (bytes.Length >= sizeof(ulong))
        {
            running = BitOperations.Crc32C(running, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }
        foreach (var value in bytes)
            running = BitOperations.Crc32C(running, value);
        return running;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint AppendBlocks(uint running, ref ReadOnlySpan<byte> bytes, int blockBytes, uint[] shifts)
    {
        var count = blockBytes / sizeof(ulong);
        for (; bytes.Length >= 3 * blockBytes; bytes = bytes[(3 * blockBytes)..])
        {
            var words = MemoryMarshal.Cast<byte, ulong>(bytes);
            ReadOnlySpan<ulong> one = words[..count], two = words.Slice(count, count);
            var three = words.Slice(2 * count, count);
            uint second = 0, third = 0;
            for (var i = 0; i < count; i++)
            {
                running = BitOperations.Crc32C(running, one[i]);
                second = BitOperations.Crc32C(second, two[i]);
                third = BitOperations.Crc32C(third, three[i]);
            }
            running = Shift(Shift(running, shifts) ^ second, shifts) ^ third;
        }
        return running;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint Shift(uint running, uint[] shifts) => shifts[(byte)running] ^ shifts[256 + (byte)(running >> 8)]
        ^ shifts[512 + (byte)(running >> 16)] ^ shifts[768 + (running >> 24)];

    private static uint Multiply(uint left, uint right)
    {
        uint product = 0;
        for (; left != 0; left <<= 1)
        {
            product ^= right & (uint)((int)left >> 31);
            right = (right >> 1) ^ (Polynomial & (0 - (right & 1)));
        }
        return product;
    }

    private static uint[] ZerosFactors()
    {
        var factors = new uint[31];
        factors[0] = X >> 7;
        for (var i = 1; i < factors.Length; i++)
            factors[i] = Multiply(factors[i - 1], factors[i - 1]);
        return factors;
    }

    private static uint[] ShiftTable(int blockBytes)
    {
        var table = new uint[4 * 256];
        for (var i = 0; i < table.Length; i++)
        {
            table[i] = (uint)(byte)i << (8 * (i / 256));
            for (var at = 0; at < blockBytes; at += sizeof(ulong))
                table[i] = BitOperations.Crc32C(table[i], 0UL);
        }
        return table;
    }
}
