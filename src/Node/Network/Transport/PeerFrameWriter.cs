using System.Buffers;
using System.Buffers.Binary;

namespace ShardStore.Node.Network.Transport;

/// <summary>Builds the frames of one connection. Used by its write loop only.</summary>
internal sealed class PeerFrameWriter(int toNode, IUtilizationSource utilization, TransportCounters counters)
{
    private readonly FrameBuffer _frame = new();

    public PeerMeter? Meter { get; init; }

    /// <summary>Hands out the last frame, which stays until the next one is built.</summary>
    public void CopyTo(Queue<ReadOnlyMemory<byte>> pieces) => _frame.CopyTo(pieces);

    /// <summary>One frame for the messages of all groups. Only what is consensus carries a utilization block.
    /// </summary>
    public void BuildMessages(List<MessageBlock> blocks, in PeerFrameHead head)
    {
        PeerFrameCodec.Begin(_frame);
        var flags = PeerFrameFlags.Messages;
        if (TryAddUtilization())
            flags |= PeerFrameFlags.Utilization;
        _frame.Take(1)[0] = RaftMessageCodec.Version;
        var countAt = _frame.Length;
        _frame.Take(sizeof(int));
        var count = 0;
        foreach (var block in blocks)
        {
            count += block.Count;
            block.WriteTo(_frame);
        }
        BinaryPrimitives.WriteInt32LittleEndian(_frame.Written[countAt..], count);
        End(flags, head, count, isConsensus: true);
        Meter?.OnSent(new LinkTraffic(Replication: _frame.TotalLength));
    }

    public void BuildBulk(in BulkChunk chunk, in PeerFrameHead head)
    {
        PeerFrameCodec.Begin(_frame);
        var flags = PeerFrameFlags.Bulk;
        var isConsensus = chunk.Channel == PeerStreams.Channel;
        if (isConsensus && TryAddUtilization())
            flags |= PeerFrameFlags.Utilization;
        BinaryPrimitives.WriteUInt64LittleEndian(_frame.Take(sizeof(ulong)), chunk.Channel);
        BinaryPrimitives.WriteInt32LittleEndian(_frame.Take(sizeof(int)), chunk.Length);
        _frame.Write(chunk.Bytes.AsSpan(0, chunk.Length));
        End(flags, head, 0, isConsensus);
        Meter?.OnSent(LinkTraffic.OfChannel(chunk.Channel, _frame.TotalLength));
    }

    /// <summary>Only the head: it acknowledges bulk bytes, or asks for a sign of life, when there is nothing to say.
    /// </summary>
    public void BuildEmpty(in PeerFrameHead head)
    {
        PeerFrameCodec.Begin(_frame);
        End(PeerFrameFlags.None, head, 0, isConsensus: false);
        Meter?.OnSent(new LinkTraffic(Other: _frame.TotalLength));
    }

    private bool TryAddUtilization()
    {
        var before = _frame.Length;
        var lengthAt = before;
        _frame.Take(sizeof(int));
        var isTaken = utilization.TryTake(toNode, _frame);
        var length = _frame.Length - lengthAt - sizeof(int);
        if (!isTaken || length is 0 or > TransportLimits.UtilizationBytesMax)
        {
            _frame.Rewind(before);
            return false;
        }
        BinaryPrimitives.WriteInt32LittleEndian(_frame.Written[lengthAt..], length);
        return true;
    }

    private void End(PeerFrameFlags flags, in PeerFrameHead head, int messages, bool isConsensus)
    {
        PeerFrameCodec.End(_frame, flags, head);
        counters.CountFrame(_frame.TotalLength, messages);
        if (flags.HasFlag(PeerFrameFlags.Utilization))
            counters.CountBlock(isConsensus);
    }
}
