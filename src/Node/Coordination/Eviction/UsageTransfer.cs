using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Coordination.Eviction;

/// <summary>Sends the entries of the <see cref="AccessTable"/> to the new leader of their slots, which has not seen the
/// reads and would evict hot keys. It needs neither the shard nor its keys, so it works alike after a leader transfer,
/// a move, a split and a merge. Ticked by the first loop.
/// <code>(hash slot idleMs counter)*</code></summary>
internal sealed class UsageTransfer
{
    /// <summary>About a millisecond of work, and 256 KiB of messages.</summary>
    private const int EntriesPerTick = 1 << 15;

    private readonly AccessTable _table;
    private readonly IClusterView _cluster;
    private readonly PeerMessenger _messenger;

    // The slots that this node has led, or received entries for, since it last sent them.
    private readonly bool[] _isUnsent = new bool[ShardMap.SlotCount];
    private volatile ShardMap? _seenMap;
    private Pass? _pass;

    public UsageTransfer(AccessTable table, IClusterView cluster, PeerMessenger messenger)
    {
        (_table, _cluster, _messenger) = (table, cluster, messenger);
        messenger.Handle(MessageTopic.KeyUsage, OnMessage);
    }

    public void Tick()
    {
        if (_table.ExportableCount == 0)
            return;
        if (_cluster.Map is var map && map != _seenMap)
            FollowLeaders(_seenMap = map);
        if (_pass is not { } pass || pass.Messages.Keys.Any(_messenger.IsBackedUp))
            return;
        for (var left = EntriesPerTick; left > 0 && pass.Visited < _table.ExportableCount; left--, pass.Visited++)
        {
            pass.Position = (pass.Position + 1) % _table.ExportableCount;
            if (_table.Export(pass.Position) is not { } use || pass.MessageOfSlot[use.Slot] is not { } message)
                continue;
            message.WriteNumber((long)use.Hash);
            message.WriteNumber(use.Slot);
            message.WriteNumber(use.IdleMs);
            message.WriteNumber(use.Counter);
        }
        foreach (var (node, message) in pass.Messages.Where(static each => each.Value.Length > 0))
        {
            _messenger.Send(node, MessageTopic.KeyUsage, message.Written, isUrgent: false);
            message.Reset();
        }
        if (pass.Visited >= _table.ExportableCount)
            _pass = null;
    }

    private void FollowLeaders(ShardMap map)
    {
        foreach (var shard in map.Shards.Where(static shard => shard.LeaderNode != 0))
        {
            var (slots, isOwn) = (shard.FirstSlot..(shard.LastSlot + 1), shard.LeaderNode == _cluster.SelfNode);
            if (!isOwn && !_isUnsent.AsSpan(slots).Contains(true))
                continue;
            _isUnsent.AsSpan(slots).Fill(isOwn);
            if (isOwn)
                continue;
            var pass = _pass ??= new Pass();
            if (!pass.Messages.TryGetValue(shard.LeaderNode, out var message))
                pass.Messages[shard.LeaderNode] = message = new FrameBuffer();
            pass.MessageOfSlot.AsSpan(slots).Fill(message);
            pass.Visited = 0;
        }
    }

    /// <summary>The leadership may have moved on already, in which case the entries must follow it.</summary>
    private void OnMessage(int node, ReadOnlySpan<byte> bytes)
    {
        for (var message = new MessageReader(bytes); message.HasMore;)
        {
            var (hash, slot) = ((ulong)message.ReadNumber(), message.ReadInt(ShardMap.SlotCount - 1));
            _table.Import(new KeyUse(hash, slot, message.ReadNumber(), message.ReadInt(byte.MaxValue)));
            // If the two maps disagree about the leader, the entries must not travel back and forth.
            if (_cluster.Map.ShardOfSlot(slot)?.LeaderNode != node)
                _isUnsent[slot] = true;
        }
        _seenMap = null;
    }

    /// <summary>One round through the table, which is extended when further slots join it.</summary>
    private sealed class Pass
    {
        public Dictionary<int, FrameBuffer> Messages { get; } = [];
        public FrameBuffer?[] MessageOfSlot { get; } = new FrameBuffer?[ShardMap.SlotCount];
        public int Position { get; set; } = -1;
        public int Visited { get; set; }
    }
}
