using ShardStore.Engine;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Server.Standalone;

/// <summary>Keeps the other nodes' copies of a table current. It sends each change, and the whole table again after a
/// message may have been lost. The caller holds the table's lock.
/// <code>is-complete row*</code></summary>
internal sealed class PeerAnnouncer(
    IClusterView cluster, PeerMessenger messenger, MessageTopic topic, Action<FrameBuffer> writeAll)
{
    // The nodes that have a current copy, with the epoch of their connection.
    private readonly Dictionary<int, int> _informed = [];
    private readonly FrameBuffer _message = new();
    private bool _hasChanged;

    /// <summary>Must also be called regularly without a change.</summary>
    public void Announce(Action<FrameBuffer>? writeChange)
    {
        var map = cluster.Map;
        _hasChanged |= writeChange is not null;
        foreach (var entry in _hasChanged ? map.Nodes : [])
        {
            var (node, epoch) = (entry.Number, messenger.EpochOf(entry.Number));
            var isInformed = _informed.Remove(node, out var before) && before == epoch;
            if (node == messenger.Self || !messenger.IsConnected(node) || messenger.IsBackedUp(node))
                continue;
            _informed[node] = epoch;
            if ((isInformed ? writeChange : writeAll) is not { } write)
                continue;
            _message.WriteNumber(isInformed ? 0 : 1);
            write(_message);
            messenger.Send(node, topic, _message.Written, isUrgent: false);
            _message.Reset();
        }
    }
}
