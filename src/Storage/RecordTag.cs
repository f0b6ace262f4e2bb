namespace ShardStore.Storage;

/// <summary>The highest byte of a record's sequence is a tag, which says how to interpret the value. The other bytes
/// are the version. Checksums, content hashes and copies therefore cover the tag, and a record with tag 0 is the same
/// as in the releases that had no tags.</summary>
public static class RecordTag
{
    /// <summary>Releases before 1.5.0 would misread a record with this tag or a higher one.</summary>
    public const byte LongValuesMin = 8;

    private const int Shift = 56;

    public static byte Of(ulong sequence) => (byte)(sequence >> Shift);

    public static ulong VersionOf(ulong sequence) => sequence & ((1UL << Shift) - 1);

    public static ulong Add(byte tag, ulong version) => ((ulong)tag << Shift) | version;

    public static ulong Raise(ulong sequence, ulong versionMin) => Math.Max(sequence, Add(Of(sequence), versionMin));

    /// <summary>A value with a tag begins with the size of the pages that belong to it, in unsigned LEB128.</summary>
    public static long OwnedBytes(ulong sequence, ReadOnlySpan<byte> value)
    {
        long bytes = 0;
        for (int i = 0; Of(sequence) != 0 && i < value.Length; i++)
        {
            bytes |= (value[i] & 0x7FL) << (7 * i);
            if (value[i] < 0x80)
                break;
        }
        return bytes;
    }
}
