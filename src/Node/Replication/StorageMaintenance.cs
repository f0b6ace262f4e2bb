using System.Runtime.ExceptionServices;
using ShardStore.Storage;

namespace ShardStore.Node.Replication;

/// <summary>Lets the stores of one loop give back memory and disk space when their writes do not do so. One store at a
/// time is compacted, in short slices, during which that shard's requests wait. Owned by the loop.</summary>
internal sealed class StorageMaintenance(ReplicaHost host)
{
    private const long SliceMicros = 5_000;
    private const int StepsPerSliceMax = 64;
    private const long CleaningMicros = 50_000;

    private (long Bytes, int Groups) _reported;
    private bool _isRunning;
    private ulong _lastGroup;
    private long _batchesSeen;
    private long _nextCleaningMicros;

    public void Tick(long nowMicros, IReadOnlyCollection<ReplicaGroup> groups)
    {
        var pendingBytes = 0L;
        ReplicaGroup? first = null, next = null;
        foreach (var group in groups)
        {
            pendingBytes += group.Checkpoints.PendingBytes;
            if (group.Applier.IsBusy || group.IsBroken || group.Machine.Store.Maintenance is not { } store)
                continue;
            store.Tick(nowMicros / 1000);
            if (_isRunning || next is not null || !store.HasWork(group.Checkpoints.IsIdle))
                continue;
            first ??= group;
            next = group.Id > _lastGroup ? group : null;
        }
        host.Replay.Add(pendingBytes - _reported.Bytes, groups.Count - _reported.Groups);
        _reported = (pendingBytes, groups.Count);
        // Compaction writes before it frees anything.
        if ((next ?? first) is { } chosen && host.Space.HasRoomFor(2 * chosen.Checkpoints.PendingBytes))
            RunSlice(chosen, chosen.Machine.Store.Maintenance!);
        if (host.Options.Loop == 0 && nowMicros >= _nextCleaningMicros)
            CleanLog(nowMicros, groups);
    }

    private void RunSlice(ReplicaGroup group, IStoreMaintenance store)
    {
        _lastGroup = group.Id;
        var isIdle = group.Checkpoints.IsIdle;
        if (!group.Machine.MayRunInBackground)
        {
            store.RunStep(isIdle);
            return;
        }
        _isRunning = true;
        group.Applier.RunInBackground(() =>
        {
            var end = host.NowMicros + SliceMicros;
            for (var step = 0; step < StepsPerSliceMax && host.NowMicros < end && store.HasWork(isIdle); step++)
                store.RunStep(isIdle);
        }, failure =>
        {
            _isRunning = false;
            if (failure is not null)
                ExceptionDispatchInfo.Throw(failure);
        });
    }

    /// <summary>The log is cleaned as a side effect of commits, so an idle node makes some. On a nearly full disk, they
    /// would use up the space that is reserved for votes.</summary>
    private void CleanLog(long nowMicros, IReadOnlyCollection<ReplicaGroup> groups)
    {
        _nextCleaningMicros = nowMicros + CleaningMicros;
        var isQuiet = host.Pump.CommittedBatches - _batchesSeen <= 1 && host.Pump.BusyMicros(nowMicros) == 0;
        _batchesSeen = host.Pump.CommittedBatches;
        if (isQuiet && host.Log.CanShrink && !host.Space.IsLow)
            groups.FirstOrDefault()?.RewriteState();
    }
}
