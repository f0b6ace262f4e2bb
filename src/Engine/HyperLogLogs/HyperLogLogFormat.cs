using System.Buffers.Binary;
using static ShardStore.Engine.HyperLogLog;

namespace ShardStore.Engine;

/// <summary>The string in which Redis stores a HyperLogLog: "HYLL", the encoding, three unused bytes, a cached count
/// whose highest bit marks it as stale, and the registers. The dense encoding packs four registers into three bytes.
/// The sparse one lists runs: 00nnnnnn and 01nnnnnn nnnnnnnn are n + 1 zeros, and 1vvvvvnn is n + 1 times v + 1.
/// </summary>
internal static class HyperLogLogFormat
{
    public const int HeaderBytes = 16;
    public const int DenseBytes = HeaderBytes + (RegisterCount / 4 * 3);
    public const int ShortZeroRunMax = 64;

    /// <summary>The default of hll-sparse-max-bytes in Redis. All replicas must use the same value.</summary>
    private const int SparseBytesMax = 3000;
    private const int SparseRankMax = 32;
    private const int RankRunMax = 4;
    private const int RankMask = 63;
    private const int EncodingAt = 4;
    private const int CacheAt = 8;
    private const byte Dense = 0;
    private const byte Sparse = 1;
    private const byte Stale = 0x80;
    private const string Corrupt = "INVALIDOBJ Corrupted HLL object detected";

    public static bool IsDense(ReadOnlySpan<byte> value) => value[EncodingAt] == Dense;

    public static void CheckHeader(ReadOnlySpan<byte> value)
    {
        if (value.Length < HeaderBytes || !value.StartsWith("HYLL"u8) || value[EncodingAt] > Sparse
            || (IsDense(value) && value.Length != DenseBytes))
            throw new CommandException("WRONGTYPE Key is not a valid HyperLogLog string value.");
    }

    /// <summary>Raises each register to the one in the value.</summary>
    public static void MergeInto(Span<byte> registers, ReadOnlySpan<byte> value)
    {
        var body = value[HeaderBytes..];
        if (IsDense(value))
        {
            for (var index = 0; index < RegisterCount; body = body[3..])
            {
                for (int four = ReadFour(body), end = index + 4; index < end; index++, four >>= 6)
                    registers[index] = Math.Max(registers[index], (byte)(four & RankMask));
            }
            return;
        }
        while (!body.IsEmpty)
        {
            var (rank, count) = ReadRun(ref body);
            if (count > registers.Length)
                throw new CommandException(Corrupt);
            for (var i = 0; rank > 0 && i < count; i++)
                registers[i] = Math.Max(registers[i], rank);
            registers = registers[count..];
        }
        if (!registers.IsEmpty)
            throw new CommandException(Corrupt);
    }

    public static (byte Rank, int Count) ReadRun(ref ReadOnlySpan<byte> body)
    {
        var (rank, count, bytes) = body switch
        {
            [>= 0x80 and var code, ..] => (((code >> 2) & 31) + 1, code & 3, 1),
            [< 0x40 and var code, ..] => (0, code, 1),
            [var high, var low, ..] => (0, ((high & 63) << 8) | low, 2),
            _ => throw new CommandException(Corrupt),
        };
        body = body[bytes..];
        return ((byte)rank, count + 1);
    }

    /// <summary>Adds an element to a dense value without unpacking it. Returns whether it has changed.</summary>
    public static bool AddToDense(Span<byte> value, ReadOnlySpan<byte> element)
    {
        var (index, rank) = Locate(element);
        var bytes = value[(HeaderBytes + (index / 4 * 3))..];
        var (four, shift) = (ReadFour(bytes), index % 4 * 6);
        if (((four >> shift) & RankMask) >= rank)
            return false;
        WriteFour(bytes, (four & ~(RankMask << shift)) | (rank << shift));
        value[HeaderBytes - 1] |= Stale;
        return true;
    }

    /// <summary>Whether adding the element would change a dense value.</summary>
    public static bool RaisesDense(ReadOnlySpan<byte> value, ReadOnlySpan<byte> element)
    {
        var (index, rank) = Locate(element);
        return ((ReadFour(value[(HeaderBytes + (index / 4 * 3))..]) >> (index % 4 * 6)) & RankMask) < rank;
    }

    /// <summary>Encodes registers into a buffer of <see cref="DenseBytes"/>, and returns the used part.</summary>
    public static Span<byte> Encode(scoped ReadOnlySpan<byte> registers, bool forcesDense, Span<byte> into)
    {
        "HYLL\0\0\0\0"u8.CopyTo(into);
        BinaryPrimitives.WriteUInt64BigEndian(into[CacheAt..], Stale);
        if (!forcesDense && TryWriteSparse(registers, into, out var length))
        {
            into[EncodingAt] = Sparse;
            return into[..length];
        }
        for (var at = HeaderBytes; !registers.IsEmpty; at += 3, registers = registers[4..])
            WriteFour(into[at..], registers[0] | (registers[1] << 6) | (registers[2] << 12) | (registers[3] << 18));
        return into;
    }

    private static bool TryWriteSparse(ReadOnlySpan<byte> registers, Span<byte> into, out int length)
    {
        length = HeaderBytes;
        while (registers is [<= SparseRankMax and var rank, ..] && length <= SparseBytesMax)
        {
            var run = rank == 0 ? registers : registers[..Math.Min(RankRunMax, registers.Length)];
            var count = run.IndexOfAnyExcept(rank) is >= 0 and var other ? other : run.Length;
            if (count > ShortZeroRunMax)
                into[length++] = (byte)(0x40 | ((count - 1) >> 8));
            into[length++] = (byte)(rank == 0 ? count - 1 : 0x80 | ((rank - 1) << 2) | (count - 1));
            registers = registers[count..];
        }
        return registers.IsEmpty && length <= SparseBytesMax;
    }

    private static int ReadFour(ReadOnlySpan<byte> bytes) => bytes[0] | (bytes[1] << 8) | (bytes[2] << 16);

    private static void WriteFour(Span<byte> bytes, int four) =>
        (bytes[0], bytes[1], bytes[2]) = ((byte)four, (byte)(four >> 8), (byte)(four >> 16));
}
