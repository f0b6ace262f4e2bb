using System.Runtime.ExceptionServices;
using ShardStore.Engine;
using ShardStore.Storage;
using ShardStore.Storage.Background;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Lets the stores of one loop give back memory and disk space when their writes do not do so. One store at a
/// time is compacted, in short slices, during which that shard's requests wait. Owned by the loop.</summary>
internal sealed class StorageMaintenance(ReplicaHost host)
{
    private const int MeasuredPagesPerSlice = 4096;
    private const long CleaningMicros = 50_000;

    private (long Bytes, int Groups) _reported;
    private long _pendingBytes;
    private bool _isRunning;
    private ulong _lastGroup;
    private long _batchesSeen;
    private long _nextCleaningMicros;
    private long _nextLookMicros;

    /// <summary>The live data of all stores of the loop.</summary>
    public long LiveBytes { get; private set; }

    /// <summary>Updates the totals. A group that is not ticked has not changed.</summary>
    public void Count()
    {
        for (var i = 0; i < host.TickedGroups.Count; i++)
        {
            var group = host.TickedGroups[i];
            group.Machine.Store.Maintenance?.UseAccount(host.Space);
            // The second copy during a split or merge must not count against maxmemory.
            var liveBytes = group.Shard?.Commands.Abandoned.OtherBytes ?? group.Machine.Store.LiveBytes;
            Count(group, group.IsServing ? liveBytes : 0, group.Checkpoints.PendingBytes);
        }
        host.Replay.Add(_pendingBytes - _reported.Bytes, host.Groups.Count - _reported.Groups);
        _reported = (_pendingBytes, host.Groups.Count);
    }

    /// <summary>Room that an entry has freed counts before its reply is sent, and not only from the next tick on.
    /// </summary>
    public void OnApplied(ReplicaGroup group)
    {
        if (group.Shard?.Commands.Abandoned.OtherBytes is not { } liveBytes || liveBytes >= group.Counted.LiveBytes)
            return;
        Count(group, liveBytes, group.Counted.PendingBytes);
        host.Memory.Report(host.Options.Loop, LiveBytes);
    }

    public void OnRemoved(ReplicaGroup group) => Count(group, liveBytes: 0, pendingBytes: 0);

    public void Tick(long nowMicros)
    {
        for (var i = 0; i < host.TickedGroups.Count; i++)
            MeasureAbandonedPages(host.TickedGroups[i]);
        for (var i = 0; i < host.InspectedGroups.Count; i++)
            FreeStoreOf(host.InspectedGroups[i])?.Tick(nowMicros / 1000);
        if (!_isRunning && nowMicros >= _nextLookMicros)
            CompactNext(nowMicros);
        if (host.Options.Loop == 0 && nowMicros >= _nextCleaningMicros)
            CleanLog(nowMicros);
    }

    private static IStoreMaintenance? FreeStoreOf(ReplicaGroup group) =>
        group.Applier.IsBusy || group.IsBroken ? null : group.Machine.Store.Maintenance;

    private void CompactNext(long nowMicros)
    {
        ReplicaGroup? chosen = null;
        for (var i = 0; i < host.TickedGroups.Count; i++)
        {
            var group = host.TickedGroups[i];
            if ((chosen is null || PlaceOf(group) < PlaceOf(chosen))
                && FreeStoreOf(group)?.HasWork(group.Checkpoints.IsIdle) == true)
                chosen = group;
        }
        if (chosen is null)
            _nextLookMicros = nowMicros + host.Options.InspectionMicros;
        else if (TryAdmit(chosen))
            RunSlice(chosen, chosen.Machine.Store.Maintenance!);
    }

    /// <summary>What even a busy store would do protects disk space or a quota, and does not wait for spare CPU.
    /// </summary>
    private bool TryAdmit(ReplicaGroup group) =>
        group.Machine.Store.Maintenance!.HasWork(isIdle: false) || host.Background.TryAdmit(WorkPriority.Upkeep);

    /// <summary>The groups take turns in the order of their ids, which wraps around.</summary>
    private ulong PlaceOf(ReplicaGroup group) => unchecked(group.Id - _lastGroup - 1);

    private void Count(ReplicaGroup group, long liveBytes, long pendingBytes)
    {
        LiveBytes += liveBytes - group.Counted.LiveBytes;
        _pendingBytes += pendingBytes - group.Counted.PendingBytes;
        group.Counted = (liveBytes, pendingBytes);
    }

    private void MeasureAbandonedPages(ReplicaGroup group)
    {
        if (!group.Applier.IsBusy && group.Shard?.Commands.Abandoned is { IsMeasured: false } pages
            && group is { IsBroken: false, IsServing: true })
            MeasureInBackground(group, pages);
    }

    private void MeasureInBackground(ReplicaGroup group, AbandonedPages pages) =>
        group.Applier.RunInBackground(() => pages.Measure(MeasuredPagesPerSlice), failure =>
        {
            if (failure is StorageCorruptException corruption)
                host.Damage.Report(group, corruption);
            else if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
        });

    private void RunSlice(ReplicaGroup group, IStoreMaintenance store)
    {
        _lastGroup = group.Id;
        var isIdle = group.Checkpoints.IsIdle;
        _isRunning = true;
        UpkeepSlice.Run(host, group, () =>
        {
            store.RunStep(isIdle);
            return store.HasWork(isIdle);
        }, () => _isRunning = false);
    }

    /// <summary>The log is cleaned as a side effect of commits, so an idle node makes some. On a full disk, they would
    /// use up the space that is reserved for votes.</summary>
    private void CleanLog(long nowMicros)
    {
        _nextCleaningMicros = nowMicros + CleaningMicros;
        var isQuiet = host.Pump.CommittedBatches - _batchesSeen <= 1 && host.Pump.BusyMicros(nowMicros) == 0;
        _batchesSeen = host.Pump.CommittedBatches;
        // The log learns that space is scarce only with a commit.
        var mayShrink = host.Log.CanShrink || host.Log.IsPurging || (host.Space.IsScarce && !host.Log.IsSpaceScarce);
        if (isQuiet && mayShrink && host.Space.HasRoomFor(0, DiskUse.Compaction) && host.Groups is [var first, ..])
            first.RewriteState();
    }
}
