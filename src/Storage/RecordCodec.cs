using System.Buffers.Binary;
using ShardStore.Storage.Files;

namespace ShardStore.Storage;

/// <summary>What stands behind a key in the log. Little-endian: format u8, three zero bytes, CRC32C u32, sequence u64,
/// expiry i64 (unix ms, 0 = never), then by format: 1 the value; 2 the head of a value too long for one page: its
/// length i32, number of parts i32, CRC32C u32 of head and key (the first CRC covers the whole value); 3 one part.
/// </summary>
internal static class RecordCodec
{
    public const byte FormatWhole = 1;
    public const byte FormatHead = 2;
    public const byte FormatPart = 3;
    public const int HeaderBytes = 24;
    public const int HeadBytes = HeaderBytes + 12;

    /// <summary>Longer values are cut into parts of this size: four fit the smallest page.</summary>
    public const int PartBytesMax = 60 << 10;

    public static void WriteHeader(Span<byte> into, byte format, in RecordStamp stamp, uint crc)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(into, format);
        BinaryPrimitives.WriteUInt32LittleEndian(into[4..], crc);
        BinaryPrimitives.WriteUInt64LittleEndian(into[8..], stamp.Sequence);
        BinaryPrimitives.WriteInt64LittleEndian(into[16..], stamp.ExpireAtMs);
    }

    /// <summary>Reads the expiry time without verifying the record.</summary>
    public static long ExpiryOf(ReadOnlySpan<byte> stored) =>
        stored.Length < HeaderBytes ? 0 : BinaryPrimitives.ReadInt64LittleEndian(stored[16..]);

    /// <summary>Writes what follows the header of a head.</summary>
    public static void WriteHead(Span<byte> into, ReadOnlySpan<byte> storedKey, int valueBytes, int parts)
    {
        BinaryPrimitives.WriteInt32LittleEndian(into[HeaderBytes..], valueBytes);
        BinaryPrimitives.WriteInt32LittleEndian(into[(HeaderBytes + 4)..], parts);
        BinaryPrimitives.WriteUInt32LittleEndian(into[(HeaderBytes + 8)..], HeadCrc(into, storedKey));
    }

    public static uint HeadCrc(ReadOnlySpan<byte> head, ReadOnlySpan<byte> storedKey) =>
        Crc32C.Finish(Crc32C.Append(
            Crc32C.Append(Crc32C.Seed, head[..(HeaderBytes + 8)]), storedKey));

    /// <inheritdoc cref="RecordTag.OwnedBytes"/>
    public static long OwnedBytes(in RecordHeader header, ReadOnlySpan<byte> stored) =>
        header.Format == FormatWhole ? RecordTag.OwnedBytes(header.Stamp.Sequence, stored[HeaderBytes..]) : 0;

    /// <summary>Widens a range of a long value to whole parts, because each part is verified as a unit.</summary>
    public static ValueRange PartsAround(ValueRange wanted, int valueBytes)
    {
        var (start, end) = wanted.Within(valueBytes);
        return start == end ? ValueRange.None
            : new ValueRange(start - (start % PartBytesMax), ((end - 1) / PartBytesMax + 1) * PartBytesMax)
                .Within(valueBytes);
    }

    public static int PartsOf(int valueBytes) =>
        valueBytes <= PartBytesMax ? 0 : (valueBytes + PartBytesMax - 1) / PartBytesMax;
}
