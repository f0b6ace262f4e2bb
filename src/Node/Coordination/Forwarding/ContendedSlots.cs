using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>The slots whose writes must not join a <see cref="WriteGroup"/> for a while. A transaction that has locked
/// its keys can neither use a held key nor wait for it, and busy pipelines would always hold one. Its coordinator
/// therefore asks all nodes to send the writes to these slots one shard after the other. Only the transaction's
/// progress depends on this. Written by the first loop, and read by all.
/// <code>message: loop durationMs slot*, where no slot means all</code></summary>
internal sealed class ContendedSlots
{
    private long[] _untilMicros = [];
    private long _lastUntilMicros;
    private long _nowMicros;
    private volatile bool _hasAny;

    public bool HasAny => _hasAny;

    public static void Announce(Forwarder forwarder, IEnumerable<int> slots, int durationMs)
    {
        var (message, messenger) = (new FrameBuffer(), forwarder.Gateway.Messenger);
        message.WriteNumber(0);
        message.WriteNumber(durationMs);
        foreach (var slot in slots)
            message.WriteNumber(slot);
        foreach (var node in forwarder.Map.Nodes.Where(node => !messenger.IsBackedUp(node.Number)))
            messenger.Send(node.Number, MessageTopic.ContendedSlots, message.Written);
    }

    /// <summary>Requires <see cref="HasAny"/>.</summary>
    public bool MayContain(ClientRequest write) => !write.Spec.HasSingleKey || _untilMicros[write.Slot] > _nowMicros;

    public void OnMessage(MessageReader message, long nowMicros)
    {
        message.ReadInt();
        _lastUntilMicros = Math.Max(_lastUntilMicros, nowMicros + (1000L * message.ReadInt()));
        if (_untilMicros.Length == 0)
            _untilMicros = new long[ShardMap.SlotCount];
        if (!message.HasMore)
            Array.Fill(_untilMicros, _lastUntilMicros);
        while (message.HasMore)
            _untilMicros[message.ReadInt(ShardMap.SlotCount - 1)] = _lastUntilMicros;
        Tick(nowMicros);
    }

    public void Tick(long nowMicros) => (_nowMicros, _hasAny) = (nowMicros, nowMicros < _lastUntilMicros);
}
