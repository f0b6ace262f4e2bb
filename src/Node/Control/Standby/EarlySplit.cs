using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage;
using ShardStore.Storage.Space;

namespace ShardStore.Node.Control.Standby;

/// <summary>Fills the children of a split while the primary is still filling its own, so that the copy does not add to
/// the lag. They receive one scan of the parent, and all writes that are replayed meanwhile. Without it, they are
/// copied after the parent's seal. Used by the task that uses the parent.</summary>
internal sealed class EarlySplit : IRecordMirror
{
    private const int StepKeysMax = 128;
    private const int MaintenanceStepsMax = 4;

    private readonly ReplayStores _stores;
    private readonly ShardStateMachine _parent;
    private readonly Child[] _children;
    private readonly CopyScan _scan;
    private bool _hasFailed;

    private EarlySplit(ReplayStores stores, ShardStateMachine parent, Child[] children)
    {
        (_stores, _parent, _children) = (stores, parent, children);
        _scan = new CopyScan(parent.Store, children.Select(child => child.Copy));
        parent.Mirror = this;
    }

    /// <summary>Those of the children on the standby.</summary>
    public IEnumerable<int> Ids => _children.Select(child => child.Id);

    /// <summary>It is false after an error, and after the parent has been flushed or has swapped databases.</summary>
    public bool IsUsable => !_hasFailed && Array.TrueForAll(_children, child => !child.Copy.IsOutdated);

    /// <summary>Replaces the children's stores by empty ones. Returns null if the disk has no room.</summary>
    public static EarlySplit? TryBegin(ReplayStores stores, ShardStateMachine parent, StandbyShard[] children)
    {
        try
        {
            foreach (var child in children)
                stores.Delete(ReplicaIdentity.SeedDirectoryOf(child.Id));
            stores.RequireRoom(parent.Store.LiveBytes, DiskUse.Copy);
            return new EarlySplit(stores, parent, Array.ConvertAll(children, NewChild));
        }
        catch (Exception failure) when (ReplayStores.IsLocal(failure))
        {
            stores.NoteFailedSplit(failure);
            return null;
        }

        Child NewChild(StandbyShard shard)
        {
            var store = stores.Create(ReplicaIdentity.SeedDirectoryOf(shard.Id));
            var import = new CopyImport(store, parents: 1);
            import.Expect(0, parent.Store.KeyCount / children.Length);
            return new Child(shard.Id, store, new RangeCopy(shard.Source), import);
        }
    }

    /// <summary>Passes on the parent's writes, and scans for at most so long. An error only makes the split unusable,
    /// because the children can still be copied later.</summary>
    public void Continue(long scanMs, CancellationToken stop = default)
    {
        try
        {
            var startMs = _stores.MonotonicMs;
            for (Import(); IsUsable && !_scan.IsOver && _stores.MonotonicMs - startMs < scanMs; Import())
            {
                stop.ThrowIfCancellationRequested();
                _scan.Step(StepKeysMax);
            }
        }
        catch (Exception failure) when (ReplayStores.IsLocal(failure))
        {
            _stores.NoteFailedSplit(failure);
            _hasFailed = true;
            Detach();
        }
    }

    /// <summary>The parent must be sealed. Returns the complete store of a child, or null if it is not usable.
    /// </summary>
    public IKeyValueStore? Finish(int id, CancellationToken stop)
    {
        Detach();
        Continue(scanMs: long.MaxValue, stop);
        var place = Array.FindIndex(_children, child => child.Id == id);
        if (!IsUsable || _children[place].IsTaken)
            return null;
        _children[place].IsTaken = true;
        _children[place].Store.Deletions.Inherit([_parent.Store.Deletions]);
        return _children[place].Store;
    }

    public void Detach() => _parent.Mirror = null;

    void IRecordMirror.Put(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        foreach (var child in _children)
            child.Copy.Put(space, key, value, expireAtMs, sequence);
    }

    void IRecordMirror.Delete(KeySpace space, ReadOnlySpan<byte> key)
    {
        foreach (var child in _children)
            child.Copy.Delete(space, key);
    }

    void IRecordMirror.Clear() => Array.ForEach(_children, child => child.Copy.Clear());

    private void Import()
    {
        foreach (var (_, store, copy, import) in _children.Where(child => IsUsable && !child.IsTaken))
        {
            if (copy.PendingBytes > 0)
            {
                _stores.RequireRoom(copy.PendingBytes, DiskUse.Log);
                import.Import(0, copy.Take());
            }
            store.Maintenance?.Tick(_stores.MonotonicMs);
            for (var step = 0; step < MaintenanceStepsMax && store.Maintenance?.HasWork(isIdle: false) == true; step++)
                store.Maintenance.RunStep(isIdle: false);
        }
    }

    private sealed record Child(int Id, IKeyValueStore Store, RangeCopy Copy, CopyImport Import)
    {
        public bool IsTaken { get; set; }
    }
}
