using System.Buffers.Binary;
using System.Buffers.Text;

namespace ShardStore.Engine;

/// <summary>What DUMP answers: type, value as in an RDB file, version of that format in 2 bytes, CRC64. Strings have
/// looked the same in all versions: any is read, and written is the one of Redis 7.0.</summary>
internal static class DumpFormat
{
    private const byte TypeString = 0;
    private const ushort Version = 10;
    private const int TailBytes = 10;

    // The two highest bits of the first byte of a string: how long its length is, or that it is coded.
    private const byte Length14 = 0x40;
    private const byte Length32 = 0x80;
    private const byte Length64 = 0x81;
    private const byte Int8 = 0xC0;
    private const byte Int16 = 0xC1;
    private const byte Int32 = 0xC2;
    private const byte Compressed = 0xC3;
    private const string BadFormat = "ERR Bad data format";
    private const ulong Polynomial = 0x95AC9329AC4BC9B5;

    private static readonly ulong[] Remainders = [.. Enumerable.Range(0, 256).Select(RemainderOf)];

    public static byte[] Write(ReadOnlySpan<byte> value)
    {
        Span<byte> head = stackalloc byte[10];
        head[0] = TypeString;
        var isNumber = TryCode(value, head[1..], out var headBytes);
        if (!isNumber)
            headBytes = WriteLength(value.Length, head[1..]);
        var valueBytes = isNumber ? 0 : value.Length;
        var payload = new byte[1 + headBytes + valueBytes + TailBytes];
        head[..(1 + headBytes)].CopyTo(payload);
        value[..valueBytes].CopyTo(payload.AsSpan(1 + headBytes));
        var tail = payload.AsSpan(^TailBytes);
        BinaryPrimitives.WriteUInt16LittleEndian(tail, Version);
        BinaryPrimitives.WriteUInt64LittleEndian(tail[2..], Checksum(payload.AsSpan(..^8)));
        return payload;
    }

    /// <summary>The value; empty with an error when there is none to be had from the payload.</summary>
    public static ReadOnlySpan<byte> Read(ReadOnlySpan<byte> payload, int valueBytesMax, out string? error)
    {
        error = "ERR DUMP payload version or checksum are wrong";
        if (payload.Length < TailBytes
            || Checksum(payload[..^8]) != BinaryPrimitives.ReadUInt64LittleEndian(payload[^8..]))
            return [];
        error = BadFormat;
        payload = payload[..^TailBytes];
        if (payload.Length < 2)
            return [];
        if (payload[0] != TypeString)
        {
            error = "ERR Bad data format: only strings can be restored here";
            return [];
        }
        payload = payload[1..];
        var value = payload[0] >= Int8 ? ReadCoded(payload, valueBytesMax, ref error) : ReadPlain(payload, ref error);
        if (error is not null || value.Length <= valueBytesMax)
            return value;
        error = Resp.RespErrorText.StringTooLong;
        return [];
    }

    /// <summary>A number is stored as such when that gives back the same text.</summary>
    private static bool TryCode(ReadOnlySpan<byte> value, Span<byte> into, out int bytes)
    {
        bytes = 0;
        if (value.Length > 11 || !Token.TryInteger(value, out var number) || number is < int.MinValue or > int.MaxValue)
            return false;
        (into[0], bytes) = number switch
        {
            >= sbyte.MinValue and <= sbyte.MaxValue => (Int8, 2),
            >= short.MinValue and <= short.MaxValue => (Int16, 3),
            _ => (Int32, 5),
        };
        for (var i = 1; i < bytes; i++, number >>= 8)
            into[i] = (byte)number;
        return true;
    }

    private static int WriteLength(int length, Span<byte> into)
    {
        if (length < 64)
        {
            into[0] = (byte)length;
            return 1;
        }
        if (length < 16_384)
        {
            BinaryPrimitives.WriteUInt16BigEndian(into, (ushort)((Length14 << 8) | length));
            return 2;
        }
        into[0] = Length32;
        BinaryPrimitives.WriteInt32BigEndian(into[1..], length);
        return 5;
    }

    /// <summary>-1 when there is none. <paramref name="bytes"/> moves behind it.</summary>
    private static long ReadLength(ref ReadOnlySpan<byte> bytes)
    {
        var first = bytes.IsEmpty ? Int8 : bytes[0];
        var size = first < Length14 ? 1 : first < Length32 ? 2 : first == Length32 ? 5 : first == Length64 ? 9 : 0;
        if (size == 0 || bytes.Length < size)
            return -1;
        var length = size switch
        {
            1 => first,
            2 => BinaryPrimitives.ReadUInt16BigEndian(bytes) & 0x3FFF,
            5 => BinaryPrimitives.ReadUInt32BigEndian(bytes[1..]),
            _ => BinaryPrimitives.ReadInt64BigEndian(bytes[1..]),
        };
        bytes = bytes[size..];
        return length;
    }

    private static ReadOnlySpan<byte> ReadPlain(ReadOnlySpan<byte> bytes, scoped ref string? error)
    {
        if (ReadLength(ref bytes) != bytes.Length)
            return [];
        error = null;
        return bytes;
    }

    private static ReadOnlySpan<byte> ReadCoded(
        ReadOnlySpan<byte> bytes, int valueBytesMax, scoped ref string? error)
    {
        var code = bytes[0];
        bytes = bytes[1..];
        if (code == Compressed)
        {
            var packed = ReadLength(ref bytes);
            var length = ReadLength(ref bytes);
            if (packed != bytes.Length || length < 0 || length > valueBytesMax)
                return [];
            var unpacked = new byte[length];
            error = Lzf.TryUnpack(bytes, unpacked) ? null : BadFormat;
            return error is null ? unpacked : [];
        }
        if (code > Int32 || bytes.Length != 1 << (code - Int8))
            return [];
        error = null;
        var number = code == Int8 ? (sbyte)bytes[0] : code == Int16
            ? BinaryPrimitives.ReadInt16LittleEndian(bytes) : BinaryPrimitives.ReadInt32LittleEndian(bytes);
        var digits = new byte[11];
        Utf8Formatter.TryFormat(number, digits, out var count);
        return digits.AsSpan(0, count);
    }

    /// <summary>CRC-64 of the Jones polynomial, reflected.</summary>
    private static ulong Checksum(ReadOnlySpan<byte> bytes)
    {
        ulong sum = 0;
        foreach (var part in bytes)
            sum = Remainders[(byte)sum ^ part] ^ (sum >> 8);
        return sum;
    }

    private static ulong RemainderOf(int part)
    {
        var sum = (ulong)part;
        for (var bit = 0; bit < 8; bit++)
            sum = (sum & 1) == 1 ? (sum >> 1) ^ Polynomial : sum >> 1;
        return sum;
    }
}

/// <summary>Unpacks LZF, in which Redis packs long values: runs of bytes as they are, and copies from earlier on.
/// </summary>
internal static class Lzf
{
    private const int PlainEnd = 32;
    private const int LongCopy = 7;

    /// <summary>True when the packed bytes fill <paramref name="into"/> exactly.</summary>
    public static bool TryUnpack(ReadOnlySpan<byte> packed, Span<byte> into)
    {
        var (at, filled) = (0, 0);
        while (at < packed.Length)
        {
            int control = packed[at++];
            if (control < PlainEnd)
            {
                var count = control + 1;
                if (count > packed.Length - at || count > into.Length - filled)
                    return false;
                packed.Slice(at, count).CopyTo(into[filled..]);
                (at, filled) = (at + count, filled + count);
                continue;
            }
            var length = control >> 5;
            if (packed.Length - at < (length == LongCopy ? 2 : 1))
                return false;
            if (length == LongCopy)
                length += packed[at++];
            length += 2;
            var from = filled - ((control & 0x1F) << 8) - packed[at++] - 1;
            if (from < 0 || length > into.Length - filled)
                return false;
            // Byte by byte: it may reach into what it writes.
            for (; length > 0; length--)
                into[filled++] = into[from++];
        }
        return filled == into.Length;
    }
}
