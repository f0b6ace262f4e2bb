using ShardStore.Raft;

namespace ShardStore.Node.Network.Transport;

/// <summary>One loop's way to all peers. Its messages gather here, as bytes, until its turn ends: another loop's flush
/// must not send them before this one has drawn the consequences, as giving up a lease.</summary>
internal sealed class LoopTransport(TcpPeerTransport transport) : IPeerTransport
{
    private readonly Dictionary<int, MessageBlock> _gathering = [];

    // Blocks that take no more messages, in the order of their messages.
    private readonly List<(int Node, MessageBlock Block)> _full = [];

    public void Send(int toNode, ulong group, in Message message)
    {
        var bytes = RaftMessageCodec.BytesMax(message);
        if (bytes > TransportLimits.MessageBytesMax)
        {
            transport.Counters.CountDropped(1);
            return;
        }
        if (bytes >= TransportLimits.FrameBytesTarget)
        {
            if (_gathering.Remove(toNode, out var before))
                _full.Add((toNode, before));
            _full.Add((toNode, MessageBlock.OfLarge(group, message)));
            return;
        }
        if (!_gathering.TryGetValue(toNode, out var block))
            _gathering[toNode] = block = MessageBlock.Rent();
        block.Add(group, message);
        // What follows goes into a frame of its own, so that a heartbeat never waits behind more than that.
        if (block.Length < TransportLimits.FrameBytesTarget)
            return;
        _full.Add((toNode, block));
        _gathering.Remove(toNode);
    }

    public bool SendBulk(int toNode, ulong channel, ReadOnlyMemory<byte> bytes) =>
        transport.SendBulk(toNode, channel, bytes);

    public void Flush()
    {
        foreach (var (node, block) in _gathering)
            _full.Add((node, block));
        _gathering.Clear();
        foreach (var (node, block) in _full)
            transport.Enqueue(node, block);
        foreach (var (node, _) in _full)
            transport.Flush(node);
        _full.Clear();
        transport.Probe();
    }

    public void Watch(int node) => transport.Watch(node);

    public PeerLink? Link(int node) => transport.Link(node);
}
