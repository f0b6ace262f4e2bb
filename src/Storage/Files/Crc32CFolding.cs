using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace ShardStore.Storage.Files;

/// <summary>Computes CRC32C by carry-less multiplication, as in Gopal et al., "Fast CRC Computation for Generic
/// Polynomials Using PCLMULQDQ Instruction". Multiplying 16 bytes by a power of x moves them to a later position
/// without changing the checksum, so the input is folded onto its last 16 bytes.</summary>
internal static class Crc32CFolding
{
    public const int BytesMin = 128;
    public const int StepBytes = 32;

    public static bool IsSupported => Pclmulqdq.V256.IsSupported;

    /// <summary>The length must be a multiple of <see cref="StepBytes"/>, and at least <see cref="BytesMin"/>.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static uint Append(uint running, ReadOnlySpan<byte> bytes)
    {
        // For a distance of n bits: x^(n+31) and x^(n-33) modulo the polynomial, with their bits reflected.
        var by128Bytes = Vector256.Create(0x6992CEA2UL, 0x0D3B6092, 0x6992CEA2, 0x0D3B6092);
        var by64Bytes = Vector256.Create(0x740EEF02UL, 0x9E4ADDF8, 0x740EEF02, 0x9E4ADDF8);
        var by32Bytes = Vector256.Create(0x3DA6D0CBUL, 0xBA4FC28E, 0x3DA6D0CB, 0xBA4FC28E);
        var by16Bytes = Vector256.Create(0xF20C0DFEUL, 0x493C7D27, 0xF20C0DFE, 0x493C7D27);
        var (first, second, third, fourth) = (Load(bytes, 0), Load(bytes, 1), Load(bytes, 2), Load(bytes, 3));
        first ^= Vector256.CreateScalar((ulong)running);
        for (bytes = bytes[BytesMin..]; bytes.Length >= BytesMin; bytes = bytes[BytesMin..])
        {
            var block = bytes[..BytesMin];
            first = Move(first, by128Bytes) ^ Load(block, 0);
            second = Move(second, by128Bytes) ^ Load(block, 1);
            third = Move(third, by128Bytes) ^ Load(block, 2);
            fourth = Move(fourth, by128Bytes) ^ Load(block, 3);
        }
        var sum = Move(Move(first, by64Bytes) ^ third, by32Bytes) ^ Move(second, by64Bytes) ^ fourth;
        for (; !bytes.IsEmpty; bytes = bytes[StepBytes..])
            sum = Move(sum, by32Bytes) ^ Load(bytes, 0);
        var last = Move(sum, by16Bytes).GetLower() ^ sum.GetUpper();
        return BitOperations.Crc32C(BitOperations.Crc32C(0, last[0]), last[1]);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<ulong> Load(ReadOnlySpan<byte> bytes, int step) =>
        Vector256.Create(bytes.Slice(step * StepBytes, StepBytes)).AsUInt64();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector256<ulong> Move(Vector256<ulong> value, Vector256<ulong> by) =>
        Pclmulqdq.V256.CarrylessMultiply(value, by, 0x00) ^ Pclmulqdq.V256.CarrylessMultiply(value, by, 0x11);
}
