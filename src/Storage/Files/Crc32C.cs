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

    /// <summary>The instruction takes three cycles, but one can start in every cycle. Three adjacent blocks of this
    /// size are therefore summed at the same time.</summary>
    private const int BlockBytes = 80;

    /// <summary>The generator polynomial, and the polynomial x. The highest bit is the lowest coefficient.</summary>
    private const uint Polynomial = 0x82F6_3B78;
    private const uint X = 0x4000_0000;

    /// <summary>What a running checksum is multiplied by when 1, 2, 4 and so on zero bytes are appended.</summary>
    private static readonly uint[] s_zerosFactors = ZerosFactors();

    /// <summary>For each byte of a running checksum, what a block of zeros turns it into.</summary>
    private static readonly uint[] s_shifted = ShiftTable();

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
        for (; BitConverter.IsLittleEndian && bytes.Length >= 3 * BlockBytes; bytes = bytes[(3 * BlockBytes)..])
        {
            const int Words = BlockBytes / sizeof(ulong);
            var words = MemoryMarshal.Cast<byte, ulong>(bytes)[..(3 * Words)];
            uint second = 0, third = 0;
            for (var i = 0; i < Words; i++)
            {
                running = BitOperations.Crc32C(running, words[i]);
                second = BitOperations.Crc32C(second, words[i + Words]);
                third = BitOperations.Crc32C(third, words[i + (2 * Words)]);
            }
            running = Shift(Shift(running) ^ second) ^ third;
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
    private static uint Shift(uint running) => s_shifted[(byte)running] ^ s_shifted[256 + (byte)(running >> 8)]
        ^ s_shifted[512 + (byte)(running >> 16)] ^ s_shifted[768 + (running >> 24)];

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

    private static uint[] ShiftTable()
    {
        var table = new uint[4 * 256];
        for (var i = 0; i < table.Length; i++)
        {
            table[i] = (uint)(byte)i << (8 * (i / 256));
            for (var at = 0; at < BlockBytes; at += sizeof(ulong))
                table[i] = BitOperations.Crc32C(table[i], 0UL);
        }
        return table;
    }
}
