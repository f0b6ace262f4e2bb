using System.Buffers;
using ShardStore.Raft;

namespace ShardStore.Node.Network.Transport;

/// <summary>One loop's transport. It uses a peer's tunnel while there is one, and otherwise the direct connection.
/// </summary>
internal sealed class RoutedTransport(PeerRouter router, IPeerTransport direct) : IPeerTransport
{
    // As on a direct connection, no Raft message may leave before the loop has published its leases.
    private readonly List<(PeerTunnel Tunnel, FrameBuffer Messages)> _gathering = [];
    private readonly Queue<ReadOnlyMemory<byte>> _pieces = new();

    public void Send(int toNode, ulong group, in Message message)
    {
        if (router.TunnelTo(toNode) is { } tunnel)
            RaftMessageCodec.Write(BufferOf(tunnel), group, message);
        else
            direct.Send(toNode, group, message);
    }

    public bool SendBulk(int toNode, ulong channel, ReadOnlyMemory<byte> bytes) =>
        router.TunnelTo(toNode)?.TrySend(TunnelPacket.Bulk, channel, bytes.Span)
        ?? direct.SendBulk(toNode, channel, bytes);

    public void Flush()
    {
        for (var i = _gathering.Count - 1; i >= 0; i--)
        {
            var (tunnel, messages) = _gathering[i];
            if (tunnel.IsClosed)
                _gathering.RemoveAt(i);
            else if (messages.Length > 0)
                tunnel.TrySend(TunnelPacket.Messages, 0, Contiguous(messages));
            messages.Reset();
        }
        direct.Flush();
    }

    public void Watch(int node) => direct.Watch(node);

    public PeerLink? Link(int node) => router.TunnelTo(node) is { } tunnel
        ? new PeerLink(!tunnel.IsClosed, RttMicros: 0, BandwidthBytesPerSecond: 0, tunnel.HeardMicros)
        {
            Sent = direct.Link(node)?.Sent ?? default,
        }
        : direct.Link(node);

    private FrameBuffer BufferOf(PeerTunnel tunnel)
    {
        foreach (var (known, messages) in _gathering)
        {
            if (known == tunnel)
                return messages;
        }
        _gathering.Add((tunnel, new FrameBuffer()));
        return _gathering[^1].Messages;
    }

    private ReadOnlySpan<byte> Contiguous(FrameBuffer messages)
    {
        if (messages.TotalLength == messages.Length)
            return messages.Written;
        var whole = new ArrayBufferWriter<byte>(messages.TotalLength);
        for (messages.CopyTo(_pieces); _pieces.TryDequeue(out var piece);)
            whole.Write(piece.Span);
        return whole.WrittenSpan;
    }
}
