using System.Buffers.Binary;

namespace ShardStore.Engine;

/// <summary>The payload of DUMP: a type and a value as in an RDB file, the RDB version (u16) and a CRC-64. The type
/// determines the encoding, so any version is accepted.</summary>
public static class DumpFormat
{
    public const ushort Redis70 = 10;
    public const ushort Redis74 = 12;

    public const int TailBytes = 10;
    private const ulong Polynomial = 0x95AC9329AC4BC9B5;

    /// <summary>Table n, of 256 entries, is for a byte that n more bytes follow.</summary>
    private static readonly ulong[] Remainders = [.. Enumerable.Range(0, 256 * sizeof(ulong)).Select(RemainderOf)];

    public static ReadOnlySpan<byte> OfString(ReadOnlySpan<byte> value)
    {
        var payload = new RdbWriter(value.Length + (2 * TailBytes));
        payload.WriteByte((byte)RdbType.String);
        payload.WriteString(value);
        return Finish(payload, Redis70);
    }

    public static ReadOnlySpan<byte> Finish(RdbWriter payload, ushort version)
    {
        payload.WriteRaw([(byte)version, (byte)(version >> 8)]);
        payload.WriteInt64((long)Checksum(payload.Written));
        return payload.Written;
    }

    /// <summary>Verifies the checksum, and returns a reader for the type and the value.</summary>
    public static RdbReader Open(ReadOnlySpan<byte> payload, int stringBytesMax, ReadContext? context = null)
    {
        if (payload.Length < TailBytes
            || Checksum(payload[..^8]) != BinaryPrimitives.ReadUInt64LittleEndian(payload[^8..]))
            throw new CommandException("ERR DUMP payload version or checksum are wrong");
        return new RdbReader(payload[..^TailBytes], stringBytesMax, context);
    }

    /// <summary>CRC-64 of the Jones polynomial, reflected. It continues from the given sum.</summary>
    public static ulong Checksum(ReadOnlySpan<byte> bytes, ulong sum = 0)
    {
        var tables = Remainders.AsSpan(0, 256 * sizeof(ulong));
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
        {
            var word = sum ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes);
            sum = tables[(7 * 256) + (byte)word] ^ tables[(6 * 256) + (byte)(word >> 8)]
                ^ tables[(5 * 256) + (byte)(word >> 16)] ^ tables[(4 * 256) + (byte)(word >> 24)]
                ^ tables[(3 * 256) + (byte)(word >> 32)] ^ tables[(2 * 256) + (byte)(word >> 40)]
                ^ tables[256 + (byte)(word >> 48)] ^ tables[(byte)(word >> 56)];
        }
        foreach (var part in bytes)
            sum = Remainders[(byte)sum ^ part] ^ (sum >> 8);
        return sum;
    }

    private static ulong RemainderOf(int place)
    {
        ulong sum = (byte)place;
        for (var bit = 0; bit < 8 * (1 + (place / 256)); bit++)
            sum = (sum & 1) == 1 ? (sum >> 1) ^ Polynomial : sum >> 1;
        return sum;
    }
}
