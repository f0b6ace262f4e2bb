using System.Buffers.Binary;
using System.IO.Hashing;

namespace ShardStore.Engine;

/// <summary>The producer ID and the idempotent ID of a message, which only DUMP needs. Either is empty if it is not
/// known. A dump then has a stand-in with the hash, which RESTORE recognizes.
/// <code>producer-length producer message</code></summary>
internal readonly ref struct MessageNames(ReadOnlySpan<byte> producer, ReadOnlySpan<byte> message)
{
    private const int NameBytesMax = 1024;
    private const int HashBytes = 16;

    public ReadOnlySpan<byte> Producer { get; } = IsKept(producer) ? producer : [];

    public ReadOnlySpan<byte> Message { get; } = IsKept(message) ? message : [];

    public int Bytes => Producer.IsEmpty && Message.IsEmpty ? 0
        : Varint.SizeOf(Producer.Length) + Producer.Length + Message.Length;

    private static ReadOnlySpan<byte> StandInPrefix => "\0xxh128:"u8;

    public static MessageNames Read(ReadOnlySpan<byte> bytes)
    {
        var at = 0;
        var length = bytes.IsEmpty ? 0 : (int)Varint.Read(bytes, ref at);
        return new(bytes.Slice(at, length), bytes[(at + length)..]);
    }

    public static byte[] StandInFor(UInt128 hash)
    {
        byte[] name = [.. StandInPrefix, .. new byte[HashBytes]];
        BinaryPrimitives.WriteUInt128BigEndian(name.AsSpan(StandInPrefix.Length), hash);
        return name;
    }

    public static UInt128 HashOfDumped(ReadOnlySpan<byte> name) =>
        IsStandIn(name) ? BinaryPrimitives.ReadUInt128BigEndian(name[^HashBytes..]) : XxHash128.HashToUInt128(name);

    public void Write(Span<byte> into)
    {
        if (Bytes == 0)
            return;
        var at = 0;
        Varint.Write(into, ref at, Producer.Length);
        Producer.CopyTo(into[at..]);
        Message.CopyTo(into[(at + Producer.Length)..]);
    }

    private static bool IsKept(ReadOnlySpan<byte> name) => name.Length <= NameBytesMax && !IsStandIn(name);

    private static bool IsStandIn(ReadOnlySpan<byte> name) =>
        name.Length == StandInPrefix.Length + HashBytes && name.StartsWith(StandInPrefix);
}
