using System.Buffers.Binary;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Control.Consensus;

/// <summary>What is said on a stream of <see cref="PeerService.Decisions"/>: <c>kind:1 number:8 bytes:4
/// …</c>, little-endian.</summary>
internal readonly record struct DecisionFrame(DecisionKind Kind, ulong Number, ReadOnlyMemory<byte> Bytes)
{
    private const int HeadBytes = 13;
    private const int BytesMax = 64 << 20;

    public async Task WriteAsync(Stream to, CancellationToken token)
    {
        var frame = new byte[HeadBytes + Bytes.Length];
        frame[0] = (byte)Kind;
        BinaryPrimitives.WriteUInt64LittleEndian(frame.AsSpan(1), Number);
        BinaryPrimitives.WriteInt32LittleEndian(frame.AsSpan(9), Bytes.Length);
        Bytes.CopyTo(frame.AsMemory(HeadBytes));
        await to.WriteAsync(frame, token).ConfigureAwait(false);
    }

    public static async Task<DecisionFrame> ReadAsync(Stream from, CancellationToken token)
    {
        var head = new byte[HeadBytes];
        await from.ReadExactlyAsync(head, token).ConfigureAwait(false);
        var length = BinaryPrimitives.ReadInt32LittleEndian(head.AsSpan(9));
        if (length is < 0 or > BytesMax)
            throw new InvalidDataException($"a decision of {length} bytes, at most {BytesMax} are allowed");
        var bytes = new byte[length];
        await from.ReadExactlyAsync(bytes, token).ConfigureAwait(false);
        return new DecisionFrame(
            (DecisionKind)head[0], BinaryPrimitives.ReadUInt64LittleEndian(head.AsSpan(1)), bytes);
    }
}

/// <summary>On the wire: never renumber.</summary>
internal enum DecisionKind : byte
{
    /// <summary>From who asks: the position behind which it knows nothing.</summary>
    After = 1,
    /// <summary>A command, and its position.</summary>
    Command = 2,
    /// <summary>All up to that position was told; the bytes are the leader's number.</summary>
    Reached = 3,
    /// <summary>So many chunks of a checkpoint follow; who has them asks anew.</summary>
    Copy = 4,
    /// <summary>A chunk, and its number.</summary>
    Chunk = 5,
    /// <summary>A checkpoint is being written.</summary>
    Wait = 6,
    /// <summary>As <see cref="After"/>, but a copy is wanted that has at least that position.</summary>
    CopyOf = 7,
}
