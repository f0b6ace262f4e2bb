using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;
using ShardStore.Storage.Background;

namespace ShardStore.Node.Control.Purging;

/// <summary>Purges one store of a replica. It waits until the replica has applied its leader's
/// <see cref="PurgeBarrier"/>, rewrites the store with spare CPU, and cuts the log up to the barrier. Owned by the
/// replica's loop.</summary>
internal sealed class ReplicaPurge(MetaLink meta, ReplicaGroup group, long purge)
{
    private const long AskMicros = 250_000;

    /// <summary>The rate while clients write, because they wait for the same disk.</summary>
    private const double BusyBytesPerSecond = 16 << 20;

    private readonly IKeyValueStore _store = group.Machine.Store;
    private readonly SendBudget _budget = new();

    // The metadata has applied its part of the purge before this is created.
    private ulong _barrier = group.Shard is null ? group.Raft.AppliedIndex.Value : 0;
    private long _nextAskMicros;
    private bool _isAsking;
    private PurgeStage? _stage;

    /// <summary>Null once the replica is purged.</summary>
    public string? WaitsFor { get; private set; } = "its turn";

    public long RewrittenBytes { get; private set; }

    public bool IsRewriting => _stage is PurgeStage.Rewriting or PurgeStage.AwaitsCheckpoint && MayRun;

    /// <summary>A store that was received from another node may have all its deleted data.</summary>
    public bool IsOutdated => group.Stopped || group.Machine.Store != _store;

    private ReplicaHost Host => meta.Host;

    private bool MayRun => !IsOutdated && group.IsServing && !group.IsBroken && Host.Damage.IsSound(group);

    private bool HasAllowance => _budget.IsLeft(Host.NowMicros, BusyBytesPerSecond) || !IsWritten;

    private bool IsWritten => Host.TickedGroups.Any(static each => each.Shard is not null && !each.Checkpoints.IsIdle);

    private string Name => group.Shard is null ? "the metadata" : $"shard {group.Id}";

    /// <param name="nowMicros">The loop's time.</param>
    /// <param name="mayBegin">No other store of the loop is being rewritten.</param>
    public void Tick(long nowMicros, bool mayBegin)
    {
        if (!MayRun)
            WaitsFor = group.IsServing ? $"the repair of {Name}" : $"the split or merge of {Name}";
        else if (_barrier == 0)
            AskLeader(nowMicros);
        else if (group.Checkpoints.Applied.Value < _barrier)
            WaitsFor = $"the replica of {Name} to catch up";
        else if (_stage is null && !mayBegin)
            WaitsFor = "its turn";
        else if (_stage == PurgeStage.Done)
            CutLog();
        else if (!group.Applier.IsBusy)
            PurgeStore(_store.Maintenance);
    }

    private void AskLeader(long nowMicros)
    {
        WaitsFor = group.LeaderNode == 0 ? $"a leader of {Name}" : $"the leader of {Name} to prepare it";
        if (_isAsking || nowMicros < _nextAskMicros || group.LeaderNode == 0)
            return;
        _isAsking = true;
        meta.Ask(group.LeaderNode, PurgeQuestions.Prepare, new((int)group.Id, purge), answer =>
        {
            _isAsking = false;
            _nextAskMicros = Host.NowMicros + AskMicros;
            _barrier = answer.Value;
        });
    }

    private void PurgeStore(IStoreMaintenance? store)
    {
        if (_stage is null)
            store?.BeginPurge();
        _stage = store?.PollPurge() ?? PurgeStage.Done;
        WaitsFor = _stage == PurgeStage.AwaitsReaders ? $"a backup or a copy that reads {Name}"
            : Host.Space.IsLow ? "free disk space" : $"the rewriting of {Name}";
        if (_stage == PurgeStage.AwaitsCheckpoint && !group.Checkpoints.IsRunning)
            group.Checkpoints.Want();
        if (_stage == PurgeStage.Rewriting && HasAllowance && Host.Background.TryAdmit(WorkPriority.Upkeep))
            RunSlice(store!);
        Host.MarkDirty(group);
    }

    private void RunSlice(IStoreMaintenance store)
    {
        var bytes = 0L;
        UpkeepSlice.Run(Host, group, () =>
        {
            bytes += store.RunPurgeStep();
            return true;
        }, () => Count(bytes));
    }

    private void Count(long bytes)
    {
        RewrittenBytes += bytes;
        if (IsWritten)
            _budget.Spend(bytes);
    }

    /// <summary>The barrier's own entry has no deleted data, and a continuous backup keeps the last entry.</summary>
    private void CutLog()
    {
        var last = _barrier - 1;
        group.Checkpoints.CutThrough(last);
        Host.MarkDirty(group);
        WaitsFor = Host.Log.Base(group.Id).Position >= last ? null
            : group.Shard is { } shard && Host.Archive.CutLimit(shard.ShardId) < last
                ? $"the continuous backup to archive the log of {Name}" : $"the other replicas of {Name} to catch up";
    }
}
