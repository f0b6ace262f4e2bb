using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;

namespace ShardStore.Engine;

/// <summary>Reads the lengths, integers and strings of the RDB format. Malformed input fails the command.</summary>
public ref struct RdbReader(ReadOnlySpan<byte> bytes, int stringBytesMax = 0, ReadContext? context = null)
{
    public const string BadFormat = "ERR Bad data format";

    /// <summary>Three bytes of LZF expand to at most 264.</summary>
    public const int ExpansionMax = 88;

    public ReadOnlySpan<byte> Rest { get; private set; } = bytes;

    internal readonly WorkBudget? Budget => context?.Keys.Budget;

    public static void Require([DoesNotReturnIf(false)] bool condition) =>
        CommandException.ThrowIf(!condition, BadFormat);

    public static ReadOnlySpan<byte> TextOf(long number)
    {
        var digits = new byte[20];
        Utf8Formatter.TryFormat(number, digits, out var count);
        return digits.AsSpan(0, count);
    }

    public byte ReadByte() => ReadRaw(1)[0];

    public ReadOnlySpan<byte> ReadRaw(ulong count)
    {
        Require(count <= (ulong)Rest.Length);
        var taken = Rest[..(int)count];
        Rest = Rest[(int)count..];
        return taken;
    }

    /// <summary>Reads a signed little-endian integer of 1 to 8 bytes.</summary>
    public long ReadInteger(int size)
    {
        long value = 0;
        foreach (long part in ReadRaw((ulong)size))
            value = (value >>> 8) | (part << 56);
        return value >> (64 - (8 * size));
    }

    public ulong ReadLength()
    {
        var first = ReadByte();
        Require(first <= RdbWriter.Length64);
        var length = first < RdbWriter.Length32 ? first & 0x3FUL : 0;
        var following = first switch { RdbWriter.Length64 => 8, RdbWriter.Length32 => 4, _ => first >> 6 };
        foreach (var part in ReadRaw((ulong)following))
            length = (length << 8) | part;
        return length;
    }

    /// <summary>The string stays valid after further reads.</summary>
    public ReadOnlySpan<byte> ReadString()
    {
        if (Rest is not [>= RdbWriter.Int8 and <= RdbWriter.Compressed, ..])
            return ReadRaw(ReadLength());
        if (ReadByte() is var code and not RdbWriter.Compressed)
            return TextOf(ReadInteger(1 << (code - RdbWriter.Int8)));
        var (packedLength, length) = (ReadLength(), ReadLength());
        var packed = ReadRaw(packedLength);
        Require(length <= (ulong)stringBytesMax && length <= packedLength * ExpansionMax);
        context?.CheckMemory((long)length);
        context?.Keys.Budget.Charge((long)length);
        var unpacked = new byte[length];
        Require(Lzf.TryUnpack(packed, unpacked));
        return unpacked;
    }
}
