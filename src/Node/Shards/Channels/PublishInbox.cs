using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Shards.Channels;

/// <summary>Delivers the records of one other node exactly once, although it repeats them after a reconnect.</summary>
internal sealed class PublishInbox(int node, IPeerTransport transport, ChannelBoard board)
{
    // Guards what Acknowledge reads on a loop. The other methods run on the node's connection, one at a time.
    private readonly Lock _gate = new();
    private long _stream;
    private long _delivered;
    private bool _owesAcknowledgement;

    // The sequence number of the next record on this connection. Each connection begins with a position.
    private long _next;

    // The record whose fragments are arriving.
    private byte[]? _arriving;

    /// <summary>Returns the number of subscribers that were disconnected because they missed messages.</summary>
    public int Receive(ReadOnlySpan<byte> chunk)
    {
        if (PublishedCodec.TryReadMarker(chunk, PublishMarker.Position, out var stream, out var sequence))
        {
            (_next, _arriving) = (sequence, null);
            lock (_gate)
                (_stream, _delivered) = (stream, stream == _stream ? _delivered : sequence);
            return 0;
        }
        // A fragment is acknowledged too, which shows the sender that this node responds.
        if (PublishedCodec.TryReadFragment(ref chunk, out var recordBytes, out var offset))
            chunk = Assemble(chunk, recordBytes, offset);
        var closed = 0;
        while (PublishedCodec.TryRead(ref chunk, out var record))
        {
            if (_next++ < _delivered)
                continue;
            if (!record.IsLoss)
                board.Publish(record.Kind, record.Channel, record.Message);
            else
                closed += record.IsLossOfAll ? board.DisconnectAll() : board.Disconnect(record.Kind, record.Channel);
        }
        lock (_gate)
            (_delivered, _owesAcknowledgement) = (Math.Max(_delivered, _next), true);
        return closed;
    }

    public void OnDisconnected() => _arriving = null;

    public void Acknowledge()
    {
        lock (_gate)
        {
            if (!_owesAcknowledgement)
                return;
            var marker = PublishedCodec.WriteMarker(PublishMarker.Acknowledged, _stream, _delivered);
            _owesAcknowledgement = !transport.SendBulk(node, PublishedCodec.BulkChannel, marker);
        }
    }

    /// <summary>Returns the record after its last fragment, and nothing before.</summary>
    private byte[] Assemble(ReadOnlySpan<byte> fragment, int recordBytes, int offset)
    {
        if (offset == 0)
            _arriving = new byte[recordBytes];
        if (_arriving is not { } record || record.Length != recordBytes)
            throw new PeerProtocolException("a fragment of a published message follows no first fragment");
        fragment.CopyTo(record.AsSpan(offset));
        if (offset + fragment.Length < recordBytes)
            return [];
        _arriving = null;
        return record;
    }
}
