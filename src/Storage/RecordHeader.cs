using System.Buffers.Binary;

namespace ShardStore.Storage;

/// <summary>The fixed fields of a stored record, with lengths of the value they stand for.</summary>
internal readonly record struct RecordHeader(byte Format, RecordStamp Stamp, uint Crc, int ValueBytes, int Parts)
{
    /// <summary>Reads and checks the header of a record as stored; false when anything does not fit.</summary>
    public static bool TryRead(ReadOnlySpan<byte> storedKey, ReadOnlySpan<byte> stored, out RecordHeader header) =>
        TryRead(storedKey, stored, stored[Math.Min(stored.Length, RecordCodec.HeaderBytes)..], out header);

    /// <summary>The same for a record whose value stands apart from its header.</summary>
    public static bool TryRead(
        ReadOnlySpan<byte> storedKey, ReadOnlySpan<byte> stored, ReadOnlySpan<byte> value, out RecordHeader header)
    {
        header = default;
        if (stored.Length < RecordCodec.HeaderBytes || storedKey.Length < 1)
            return false;
        uint format = BinaryPrimitives.ReadUInt32LittleEndian(stored);
        uint crc = BinaryPrimitives.ReadUInt32LittleEndian(stored[4..]);
        RecordStamp stamp = new((KeySpace)storedKey[0], BinaryPrimitives.ReadUInt64LittleEndian(stored[8..]),
            BinaryPrimitives.ReadInt64LittleEndian(stored[16..]));
        if (format == RecordCodec.FormatHead)
            return TryReadHead(storedKey, stored, stamp, crc, out header);
        if (format is not (RecordCodec.FormatWhole or RecordCodec.FormatPart))
            return false;
        header = new RecordHeader((byte)format, stamp, crc, value.Length, 0);
        return RecordHash.Crc(stamp, storedKey[1..], value) == crc;
    }

    /// <summary>Whether this can be the next part of a long value, of which so many bytes remain to be read.</summary>
    public bool IsPartOf(in RecordHeader head, int bytesLeft) => Format == RecordCodec.FormatPart
        && Stamp.Sequence == head.Stamp.Sequence && ValueBytes == Math.Min(RecordCodec.PartBytesMax, bytesLeft);

    private static bool TryReadHead(ReadOnlySpan<byte> storedKey, ReadOnlySpan<byte> stored, RecordStamp stamp,
        uint crc, out RecordHeader header)
    {
        header = default;
        if (stored.Length != RecordCodec.HeadBytes)
            return false;
        int valueBytes = BinaryPrimitives.ReadInt32LittleEndian(stored[RecordCodec.HeaderBytes..]);
        int parts = BinaryPrimitives.ReadInt32LittleEndian(stored[(RecordCodec.HeaderBytes + 4)..]);
        uint headCrc = BinaryPrimitives.ReadUInt32LittleEndian(stored[(RecordCodec.HeaderBytes + 8)..]);
        header = new RecordHeader(RecordCodec.FormatHead, stamp, crc, valueBytes, parts);
        return headCrc == RecordCodec.HeadCrc(stored, storedKey) && valueBytes >= 0 && parts > 0;
    }
}
