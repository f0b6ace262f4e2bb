namespace ShardStore.Node.Network.Transport;

/// <summary>One end of a connection that a third node relays. Like a TCP connection, it delivers everything in order
/// or ends. A window bounds what the relay has to buffer. Any thread may send, and one at a time may receive.</summary>
/// <param name="ends">The two nodes and the tunnel's id, as in the packets of this end.</param>
/// <param name="via">The node that relays.</param>
/// <param name="carrier">Sends packets over the direct connections.</param>
/// <param name="samples">Supplies the load samples that accompany consensus traffic.</param>
internal sealed class PeerTunnel(TunnelHeader ends, int via, PeerMessenger carrier, IUtilizationSource samples)
{
    // Less urgent traffic may fill less of the window, so a checkpoint cannot lock out requests or heartbeats.
    private const int CopyWindowBytes = 2 << 20;
    private const int BulkWindowBytes = 4 << 20;
    private const int ConsensusWindowBytes = 16 << 20;
    private const int UnacknowledgedBytesMax = 256 << 10;

    private readonly Lock _gate = new();
    private readonly FrameBuffer _packet = new();
    private readonly FrameBuffer _sample = new();
    private readonly int _epoch = carrier.EpochOf(via);
    private long _sent;
    private long _delivered;
    private long _received;
    private long _acknowledged;
    private volatile bool _isClosed;

    public long Id => ends.Tunnel;
    public int Via => via;
    public bool IsClosed => _isClosed;
    public bool HasLostRelay => carrier.EpochOf(via) != _epoch;
    public required long OpenedMicros { get; init; }
    public required long HeardMicros { get; set; }

    /// <summary>Returns false if the tunnel is closed or its window is full.</summary>
    public bool TrySend(TunnelPacket kind, ulong channel, ReadOnlySpan<byte> payload)
    {
        var isConsensus = kind == TunnelPacket.Messages || channel == PeerStreams.Channel;
        var window = isConsensus ? ConsensusWindowBytes
            : channel == LinkTraffic.CopyChannel ? CopyWindowBytes : BulkWindowBytes;
        lock (_gate)
        {
            if (_isClosed || _sent - _delivered > window)
                return false;
            _sample.Reset();
            if (isConsensus && samples.TryTake(ends.To, _sample))
                Send(TunnelPacket.Utilization, 0, _sample.Written);
            Send(kind, channel, payload);
            return true;
        }
    }

    public void KeepAlive()
    {
        lock (_gate)
            Send(TunnelPacket.KeepAlive, 0, []);
    }

    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            Send(TunnelPacket.Close, 0, []);
        }
    }

    /// <summary>Returns false without delivering the packet if an earlier one was lost.</summary>
    public bool TryDeliver(in TunnelHeader header, ReadOnlySpan<byte> payload, IPeerReceiver receiver)
    {
        lock (_gate)
        {
            if (header.Sent != _received)
                return false;
            (_received, _delivered) = (_received + payload.Length, Math.Clamp(header.Received, _delivered, _sent));
            if (_received - _acknowledged > UnacknowledgedBytesMax)
                Send(TunnelPacket.KeepAlive, 0, []);
        }
        if (header.Kind == TunnelPacket.Bulk)
            receiver.OnBulk(ends.To, header.Channel, payload);
        else if (header.Kind == TunnelPacket.Utilization)
            receiver.OnUtilization(ends.To, payload);
        while (header.Kind == TunnelPacket.Messages && !payload.IsEmpty)
            receiver.OnMessages(ends.To, [RaftMessageCodec.Read(ref payload)]);
        return true;
    }

    private void Send(TunnelPacket kind, ulong channel, ReadOnlySpan<byte> payload)
    {
        var header = ends with { Kind = kind, Sent = _sent, Received = _received, Channel = channel };
        (_sent, _acknowledged) = (_sent + payload.Length, _received);
        carrier.Send(via, MessageTopic.Tunnel, header.Write(_packet, payload));
    }
}
