using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using FASTER.core;

namespace ShardStore.Storage.Faster;

/// <summary>A record as FASTER lays it out in the log: an 8-byte header, then the key and the value. Each of the two
/// is preceded by a 4-byte length and padded to a multiple of 8 bytes. A header of zeros is unused space.</summary>
internal readonly ref struct RawRecord
{
    public const int InfoBytes = 8;

    public long Address { get; private init; }
    public RecordInfo Info { get; private init; }
    public ReadOnlySpan<byte> Key { get; private init; }
    public ReadOnlySpan<byte> Value { get; private init; }
    public int Bytes { get; private init; }

    /// <summary>The record stands for a key of a client or a session, and has not been deleted.</summary>
    public bool IsKey => !Info.Invalid && !Info.Tombstone && !StoredKey.IsPart(Key);

    /// <summary>0 if the record has no TTL. It is not verified by the record's checksum yet.</summary>
    public long ExpireAtMs => IsKey ? RecordCodec.ExpiryOf(Value) : 0;

    /// <summary>Returns the number of bytes that are needed. If that is more than were given, there is no record
    /// yet, and the caller may try again with more.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long TryParse(ReadOnlySpan<byte> bytes, long address, out RawRecord record)
    {
        record = default;
        const int keyAt = InfoBytes + sizeof(int);
        if (bytes.Length < keyAt)
            return keyAt;
        long keyBytes = BinaryPrimitives.ReadUInt32LittleEndian(bytes[InfoBytes..]);
        long valueAt = Padded(keyAt + keyBytes) + sizeof(int);
        if (keyBytes == 0 || bytes.Length < valueAt)
            return keyBytes == 0 ? long.MaxValue : valueAt;
        long valueBytes = BinaryPrimitives.ReadUInt32LittleEndian(bytes[((int)valueAt - sizeof(int))..]);
        long end = Padded(valueAt + valueBytes);
        if (bytes.Length < end)
            return end;
        record = new RawRecord
        {
            Address = address,
            Info = MemoryMarshal.Read<RecordInfo>(bytes),
            Key = bytes.Slice(keyAt, (int)keyBytes),
            Value = bytes.Slice((int)valueAt, (int)valueBytes),
            Bytes = (int)end,
        };
        return end;
    }

    /// <summary>Verifies the record's checksum.</summary>
    public RecordHeader ReadHeader(string directory) => RecordHeader.TryRead(Key, Value, out RecordHeader header)
        ? header
        : throw new StorageCorruptException(directory, Address, "a record with a valid checksum");

    private static long Padded(long bytes) => (bytes + 7) & ~7L;
}
