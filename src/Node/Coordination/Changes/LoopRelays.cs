using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Coordination.Changes;

/// <summary>Gives a <see cref="ShardRelay"/> to each shard that one loop leads, once the cluster has had a change
/// stream. Owned by the loop.</summary>
internal sealed class LoopRelays
{
    private readonly MetaLink _meta;
    private readonly Forwarder _forwarder;
    private readonly Dictionary<ReplicaGroup, ShardRelay> _relays = [];
    private (long Version, int Level) _followed;

    public LoopRelays(MetaLink meta, Forwarder forwarder)
    {
        (_meta, _forwarder) = (meta, forwarder);
        meta.Host.Ticked += Tick;
        meta.Host.GroupRemoved += group => _relays.Remove(group);
    }

    /// <summary>Returns null unless the replica leads a shard that serves.</summary>
    public ShardRelay? Of(ReplicaGroup group)
    {
        var relay = _relays.GetValueOrDefault(group);
        if (relay is { IsCurrent: true })
            return relay;
        if (group.Shard is not null && _meta.Record.Shards.TryGetValue((int)group.Id, out var shard)
            && ShardRelay.Leads(group))
            return _relays[group] = new ShardRelay(
                _meta, _forwarder, group, new(shard.Id, shard.FirstSlot, shard.LastSlot));
        _relays.Remove(group);
        return null;
    }

    private void Tick(long nowMicros)
    {
        var version = _meta.Record.Changes.Version;
        if (version == 0 || !_meta.Record.IsCurrent || !_meta.Host.Clock.IsSettled)
            return;
        // Groups that are asleep are ticked only now and then, and an operator waits for a new definition.
        var groups = (version, _meta.Record.Level) == _followed ? _meta.Host.TickedGroups : _meta.Host.Groups;
        _followed = (version, _meta.Record.Level);
        for (var i = 0; i < groups.Count; i++)
            Of(groups[i])?.Continue();
    }
}
