using System.Buffers.Binary;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Shards.Channels;

/// <summary>What is published, on its way to another node: one behind the other, little-endian, as
/// <code>version:1 kind:1 channelBytes:4 messageBytes:4 channel message</code>
/// The top bit of the kind marks a loss record, which has no message; that bit alone stands for all channels. A chunk
/// may instead hold one marker: <code>marker:1 stream:8 sequence:8</code>
/// or one fragment of a record that is larger than a chunk: <code>marker:1 recordBytes:4 offset:4 bytes</code>
/// </summary>
internal static class PublishedCodec
{
    /// <summary>Of the bulk frames that carry it.</summary>
    public const ulong BulkChannel = 4;

    /// <summary>The longest channel and message together that need no fragments. Unit: bytes.</summary>
    public const int WholeBytesMax = TransportLimits.BulkChunkBytesMax - HeadBytes;

    private const byte Version = 1;
    private const int HeadBytes = 10;
    private const byte LossBit = 0x80;
    private const int MarkerBytes = 17;
    private const int FragmentHeadBytes = 9;

    public static byte[] Write(ChannelKind kind, ReadOnlySpan<byte> channel, ReadOnlySpan<byte> message)
    {
        var bytes = new byte[HeadBytes + channel.Length + message.Length];
        bytes[0] = Version;
        bytes[1] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(2), channel.Length);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(6), message.Length);
        channel.CopyTo(bytes.AsSpan(HeadBytes));
        message.CopyTo(bytes.AsSpan(HeadBytes + channel.Length));
        return bytes;
    }

    public static bool IsLoss(ReadOnlySpan<byte> record) => (record[1] & LossBit) != 0;

    /// <summary>The record that reports the loss of this one.</summary>
    public static byte[] LossOf(byte[] record)
    {
        var channel = record.AsSpan(HeadBytes, BinaryPrimitives.ReadInt32LittleEndian(record.AsSpan(2)));
        return Write((ChannelKind)(record[1] | LossBit), channel, []);
    }

    public static byte[] LossOfAll() => Write((ChannelKind)LossBit, [], []);

    /// <summary>Reads the first record and moves past it. False at the end, and at a format of a newer release.
    /// </summary>
    public static bool TryRead(scoped ref ReadOnlySpan<byte> bytes, out PublishedRecord record)
    {
        record = default;
        if (bytes.Length < HeadBytes || bytes[0] != Version)
            return false;
        var kind = (ChannelKind)(bytes[1] & ~LossBit);
        var channelBytes = BinaryPrimitives.ReadInt32LittleEndian(bytes[2..]);
        var messageBytes = BinaryPrimitives.ReadInt32LittleEndian(bytes[6..]);
        var body = bytes[HeadBytes..];
        if (channelBytes < 0 || messageBytes < 0 || (long)channelBytes + messageBytes > body.Length
            || (!Enum.IsDefined(kind) && bytes[1] != LossBit))
            return false;
        record = new PublishedRecord
        {
            Kind = kind,
            IsLoss = IsLoss(bytes),
            Channel = body[..channelBytes],
            Message = body.Slice(channelBytes, messageBytes),
        };
        bytes = body[(channelBytes + messageBytes)..];
        return true;
    }

    /// <summary>Fills a chunk with the part of a record that begins at the offset. Returns the length of the chunk.
    /// </summary>
    public static int WriteFragment(ReadOnlySpan<byte> record, ref int offset, Span<byte> chunk)
    {
        var count = Math.Min(record.Length - offset, chunk.Length - FragmentHeadBytes);
        chunk[0] = (byte)PublishMarker.Fragment;
        BinaryPrimitives.WriteInt32LittleEndian(chunk[1..], record.Length);
        BinaryPrimitives.WriteInt32LittleEndian(chunk[5..], offset);
        record.Slice(offset, count).CopyTo(chunk[FragmentHeadBytes..]);
        offset += count;
        return FragmentHeadBytes + count;
    }

    /// <summary>Narrows the chunk to the fragment's bytes.</summary>
    public static bool TryReadFragment(scoped ref ReadOnlySpan<byte> chunk, out int recordBytes, out int offset)
    {
        (recordBytes, offset) = (0, 0);
        if (chunk.Length <= FragmentHeadBytes || chunk[0] != (byte)PublishMarker.Fragment)
            return false;
        recordBytes = BinaryPrimitives.ReadInt32LittleEndian(chunk[1..]);
        offset = BinaryPrimitives.ReadInt32LittleEndian(chunk[5..]);
        chunk = chunk[FragmentHeadBytes..];
        if (offset < 0 || recordBytes > TransportLimits.MessageBytesMax || (long)offset + chunk.Length > recordBytes)
            throw new PeerProtocolException($"a published message of {recordBytes} bytes has a fragment at {offset}");
        return true;
    }

    public static byte[] WriteMarker(PublishMarker marker, long stream, long sequence)
    {
        var bytes = new byte[MarkerBytes];
        bytes[0] = (byte)marker;
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(1), stream);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(9), sequence);
        return bytes;
    }

    public static bool TryReadMarker(ReadOnlySpan<byte> chunk, PublishMarker marker, out long stream, out long sequence)
    {
        var isMarker = chunk.Length == MarkerBytes && chunk[0] == (byte)marker;
        stream = isMarker ? BinaryPrimitives.ReadInt64LittleEndian(chunk[1..]) : 0;
        sequence = isMarker ? BinaryPrimitives.ReadInt64LittleEndian(chunk[9..]) : 0;
        return isMarker;
    }
}

/// <summary>The first byte of a chunk that holds no records. Sent between nodes: never renumber.</summary>
internal enum PublishMarker : byte
{
    /// <summary>The sequence number of the next record on this connection.</summary>
    Position = 2,

    /// <summary>All records before this sequence number were delivered.</summary>
    Acknowledged = 3,

    /// <summary>A part of a large record.</summary>
    Fragment = 4,

    /// <summary>Identifies the sender's process, in the place of the stream.</summary>
    Running = 5,

    /// <summary>That process stops, and the receiver has all its messages.</summary>
    Stopping = 6,
}

/// <summary>A published message, or the notice that messages of a channel were lost.</summary>
internal readonly ref struct PublishedRecord
{
    public ChannelKind Kind { get; init; }
    public bool IsLoss { get; init; }
    public ReadOnlySpan<byte> Channel { get; init; }
    public ReadOnlySpan<byte> Message { get; init; }

    public bool IsLossOfAll => IsLoss && Kind == default;
}
