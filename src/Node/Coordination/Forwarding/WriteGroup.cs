using ShardStore.Engine;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>The writes of a batch that are sent to several shards at once. Their replicas keep them from other clients
/// until the group ends. See <see cref="KeyHolds"/>. Owned by a connection's loop.
/// <code>message: lane round group</code></summary>
internal sealed class WriteGroup
{
    private readonly List<int> _nodes = [];
    private WriteTicket _first;

    public bool IsOpen => !_first.IsNone;

    public static WriteTicket Read(ReadOnlySpan<byte> bytes)
    {
        var message = new MessageReader(bytes);
        return new WriteTicket((ulong)message.ReadNumber(), message.ReadNumber(), Ordinal: 0, After: 0)
        {
            Group = message.ReadInt(),
        };
    }

    /// <summary>Returns the ticket of a write as a member of the group.</summary>
    public WriteTicket Add(WriteTicket ticket, ShardEntry? shard)
    {
        if (_first.IsNone)
            _first = ticket;
        foreach (var replica in shard?.Replicas ?? [])
        {
            if (!_nodes.Contains(replica.Node))
                _nodes.Add(replica.Node);
        }
        return ticket with { Group = _first.Ordinal };
    }

    public void End(PeerMessenger messenger, FrameBuffer message)
    {
        message.Reset();
        message.WriteNumber((long)_first.Lane);
        message.WriteNumber(_first.Round);
        message.WriteNumber(_first.Ordinal);
        foreach (var node in _nodes)
            messenger.Send(node, MessageTopic.GroupCommitted, message.Written, isUrgent: false);
        _nodes.Clear();
        _first = default;
    }
}

/// <summary>Requests that have their replies, and are completed when the keys that they have seen are released. Owned
/// by a loop.</summary>
internal sealed class HeldReplies(long sinceMicros)
{
    private List<ClientRequest>? _requests = [];

    public long SinceMicros => sinceMicros;

    public void Complete(ClientRequest request)
    {
        if (_requests is null)
            request.Complete();
        else
            _requests.Add(request);
    }

    public void Release()
    {
        var requests = _requests!;
        _requests = null;
        requests.ForEach(static request => request.Complete());
    }
}
