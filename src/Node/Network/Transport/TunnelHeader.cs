namespace ShardStore.Node.Network.Transport;

/// <summary>What a packet of a <see cref="PeerTunnel"/> contains. The values are sent to other nodes.</summary>
internal enum TunnelPacket : byte
{
    /// <summary>Like <see cref="Accept"/>, it contains the sender's disk id.</summary>
    Open = 1,
    Accept = 2,
    Close = 3,
    KeepAlive = 4,
    Messages = 5,
    Bulk = 6,
    Utilization = 7,
}

/// <summary>The beginning of a packet, as one varint for each field. The payload follows with its length.</summary>
internal readonly record struct TunnelHeader(TunnelPacket Kind, int From, int To, long Tunnel)
{
    /// <summary>The payload bytes that were sent before this packet, which reveal a lost one.</summary>
    public long Sent { get; init; }

    /// <summary>The payload bytes that the sender has received.</summary>
    public long Received { get; init; }

    public ulong Channel { get; init; }

    public static TunnelHeader Read(ref MessageReader packet) =>
        new((TunnelPacket)packet.ReadInt(byte.MaxValue), packet.ReadInt(ushort.MaxValue),
            packet.ReadInt(ushort.MaxValue), packet.ReadNumber())
        {
            Sent = packet.ReadNumber(),
            Received = packet.ReadNumber(),
            Channel = (ulong)packet.ReadNumber(),
        };

    public TunnelHeader Reply(TunnelPacket kind) => new(kind, To, From, Tunnel);

    /// <summary>Replaces the content of the buffer by the whole packet, and returns it.</summary>
    public ReadOnlySpan<byte> Write(FrameBuffer packet, ReadOnlySpan<byte> payload)
    {
        packet.Reset();
        foreach (var field in (ReadOnlySpan<long>)[(long)Kind, From, To, Tunnel, Sent, Received, (long)Channel])
            packet.WriteNumber(field);
        packet.WriteBytes(payload);
        return packet.Written;
    }
}
