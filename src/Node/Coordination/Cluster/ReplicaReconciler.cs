using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;
using ShardStore.Raft;
using ShardStore.Storage;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Completes the store that a standby has replayed for a shard, and passes it on. Both the call and the
/// callback are on the shard's loop. The store is null if this node does not have the promoted content.</summary>
public delegate void SeedSource(ReplicaHost host, ShardRecord shard, Action<IKeyValueStore?> done);

/// <summary>Makes the replicas of one loop what the record says: creates missing ones, deletes retired ones. Acts only
/// on a record that is at least as new as what this node had seen before it restarted: an old one would bring retired
/// replicas back, without memory of their votes.</summary>
public sealed class ReplicaReconciler
{
    /// <summary>Thousands of new groups at once would overload the loop and lose their first elections. At this pace,
    /// the first ones are asleep before the last ones start.</summary>
    private const int CreatedPerSecondMax = 256;

    private readonly ReplicaHost _host;
    private readonly MetaLink _meta;
    private readonly ReplicaFactory _replicas;
    private readonly Dictionary<int, ShardRecord> _reconciled = [];
    private readonly HashSet<ulong> _unopened;
    private int _created;
    private long _nextSecondMicros;
    private bool _pending;

    public ReplicaReconciler(ReplicaHost host, MetaLink meta, ReplicaFactory replicas)
    {
        _host = host;
        _meta = meta;
        _replicas = replicas;
        _unopened = [.. host.Unopened.Found.Select(identity => identity.Group).Where(host.IsFor)];
        meta.Changed += () => _pending = true;
        host.GroupAdded += group => _pending |= _unopened.Remove(group.Id);
        host.RemovalDurable += () => _pending = true;
    }

    public required SeedSource TakeSeed { private get; init; }

    /// <summary>Called at each tick: cheap when nothing changed. True when it has removed a replica.</summary>
    public bool Tick(long nowMicros)
    {
        if (nowMicros >= _nextSecondMicros)
            (_created, _nextSecondMicros) = (0, nowMicros + 1_000_000);
        if (_created == CreatedPerSecondMax)
            return false;
        if (!_pending || !_meta.Record.IsCurrent)
            return false;
        _pending = false;
        var hasRemoved = RemoveReplaced();
        foreach (var (id, shard) in _meta.Record.Shards)
        {
            if (!_host.IsFor((ulong)id) || _unopened.Contains((ulong)id)
                || ReferenceEquals(_reconciled.GetValueOrDefault(id), shard))
                continue;
            hasRemoved |= Reconcile(shard);
            if (_pending)
                break;
        }
        return hasRemoved;
    }

    /// <summary>Removes the parents of a split or merge that is done, and the children of one that has failed.
    /// </summary>
    private bool RemoveReplaced()
    {
        var record = _meta.Record;
        if (record.LastShard == record.Shards.Count)
            return false;
        var gone = _host.Groups.Where(group => group.Shard is { ShardId: var id } && id <= record.LastShard
            && !record.Shards.ContainsKey(id)).ToList();
        foreach (var group in gone)
        {
            _reconciled.Remove((int)group.Id);
            _host.Remove(group);
        }
        return gone.Count > 0;
    }

    private bool Reconcile(ShardRecord shard)
    {
        var wanted = shard.Replicas.FirstOrDefault(replica => replica.Node == _host.Options.Node);
        var group = _host.Group((ulong)shard.Id);
        if (group is not null && group.Identity.Replica.Value != wanted?.ReplicaId)
        {
            _host.Remove(group);
            return true;
        }
        if (group is not null || wanted is null)
            _reconciled[shard.Id] = shard;
        else if (_created == CreatedPerSecondMax)
            _pending = true;
        else if (!_host.IsLeaving((ulong)shard.Id))
            Create(shard, new ReplicaId(wanted.ReplicaId));
        return false;
    }

    private void Create(ShardRecord shard, ReplicaId replica)
    {
        _created++;
        if (shard.Seed is null || !shard.Founders.Contains(replica.Value))
        {
            _replicas.Create(shard, replica);
            return;
        }
        _unopened.Add((ulong)shard.Id);
        TakeSeed(_host, shard, store => _replicas.Adopt(shard, replica, store));
    }
}
