using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Purging;

/// <summary>Purges the replicas of one loop, one store at a time, and prepares the shards that the loop leads. Owned by
/// the loop.</summary>
internal sealed class LoopPurge
{
    private readonly MetaLink _meta;
    private readonly SortedDictionary<ulong, ReplicaPurge> _replicas = [];
    private readonly SortedDictionary<ulong, PurgeBarrier> _barriers = [];
    private readonly List<ReplicaPurge> _unfinished = [];
    private readonly List<PurgeBarrier> _preparing = [];
    private long _purge;
    private bool _hasLostReplica;

    public LoopPurge(MetaLink meta)
    {
        _meta = meta;
        Host.Ticked += Tick;
        Host.GroupRemoved += OnRemoved;
    }

    private ReplicaHost Host => _meta.Host;

    /// <summary>Includes the replicas that have arrived since the last call.</summary>
    public StoreProgress Continue(long purge)
    {
        if (purge > _purge)
        {
            _purge = purge;
            _replicas.Clear();
            _unfinished.Clear();
        }
        _unfinished.RemoveAll(replica => replica.IsOutdated);
        foreach (var group in Host.Groups)
        {
            if (_replicas.GetValueOrDefault(group.Id) is null or { IsOutdated: true })
                _unfinished.Add(_replicas[group.Id] = new ReplicaPurge(_meta, group, _purge));
        }
        // The entries of a removed replica are still in the log's segments.
        var waitsFor = _preparing.Find(barrier => barrier.WaitsFor is not null)?.WaitsFor
            ?? (_unfinished.Find(replica => replica.IsRewriting) ?? _unfinished.FirstOrDefault())?.WaitsFor
            ?? (_hasLostReplica ? "the deletion of a replica" : null);
        _hasLostReplica = false;
        return new StoreProgress(
            _unfinished.Count, waitsFor, _replicas.Values.Sum(replica => replica.RewrittenBytes),
            [.. Host.Groups.Select(group => group.Identity.Directory)]);
    }

    /// <inheritdoc cref="PurgeQuestions.Prepare"/>
    public Answer<ulong> Prepare(ShardPurge request)
    {
        if (Host.Group((ulong)request.Shard) is not { Shard: not null, IsReadyLeader: true, IsServing: true } group)
            return new Refusal($"shard {request.Shard} is not led by this node");
        if (!_barriers.TryGetValue(group.Id, out var barrier) || barrier.Purge < request.Purge || barrier.IsDeposed)
            _preparing.Add(_barriers[group.Id] = barrier = new PurgeBarrier(Host, group, request.Purge));
        return barrier.Index;
    }

    private void OnRemoved(ReplicaGroup group)
    {
        _replicas.Remove(group.Id);
        _barriers.Remove(group.Id);
        _hasLostReplica = true;
    }

    private void Tick(long nowMicros)
    {
        foreach (var barrier in _preparing)
        {
            barrier.Tick(nowMicros);
            if (barrier.IsDeposed)
                barrier.Dispose();
        }
        _preparing.RemoveAll(static barrier => barrier.Index > 0 || barrier.IsDeposed);
        var isRewriting = _unfinished.Exists(static replica => replica.IsRewriting);
        foreach (var replica in _unfinished)
        {
            replica.Tick(nowMicros, mayBegin: !isRewriting);
            isRewriting |= replica.IsRewriting;
        }
        _unfinished.RemoveAll(static replica => replica.WaitsFor is null || replica.IsOutdated);
    }
}
