using ShardStore.Storage;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Which stores of this node are damaged and not replaced yet. Owned by the loop; counts may be read from any
/// thread.</summary>
public sealed class CorruptionRegistry
{
    private readonly SortedDictionary<ulong, StoreCorruption?> _stores = [];
    private int _storesNow;

    /// <summary>Null if it was never corrupt.</summary>
    private bool? _isMetadataLogRepaired;

    /// <summary>Stores that are damaged now. DotNext's log counts as one.</summary>
    public int StoresNow => Volatile.Read(ref _storesNow);

    /// <summary>Groups whose store here is damaged, by id.</summary>
    public IReadOnlyCollection<ulong> Groups => _stores.Keys;

    public event Action<ReplicaGroup, StoreCorruption>? Found;

    /// <summary>The store was replaced by another copy. True: one with the content hash that the damaged one had kept
    /// up in memory; false: with another, so reads may have been wrong; null: of another index, which tells nothing.
    /// </summary>
    public event Action<ReplicaGroup, StoreCorruption, bool?>? Repaired;

    public event Action<StorageCorruptException>? MetadataLogFound;

    public event Action<StorageCorruptException>? MetadataLogRepaired;

    /// <summary>True unless the store's files are known to be damaged: then nobody may be served from it who could be
    /// served elsewhere, and nobody gets a copy of it.</summary>
    public bool IsSound(ReplicaGroup group) => !_stores.ContainsKey(group.Id);

    public void Report(ReplicaGroup group, StorageCorruptException failure)
    {
        var damage = new StoreCorruption(group.Identity.Generation, failure);
        if (group.Stopped || !_stores.TryAdd(group.Id, damage))
            return;
        Count();
        Found?.Invoke(group, damage);
    }

    /// <summary>The store needs the same repair, but nothing is wrong with the disk, so no event or alert follows.
    /// </summary>
    public void ReportUnfilled(ReplicaGroup group) => _stores.TryAdd(group.Id, null);

    /// <summary>DotNext's log is verified once, when the node starts. The report may be repeated.</summary>
    public void ReportMetadataLog(StorageCorruptException failure, bool isRepaired)
    {
        if (_isMetadataLogRepaired == true || _isMetadataLogRepaired == isRepaired)
            return;
        if (_isMetadataLogRepaired is null)
            MetadataLogFound?.Invoke(failure);
        _isMetadataLogRepaired = isRepaired;
        Count();
        if (isRepaired)
            MetadataLogRepaired?.Invoke(failure);
    }

    public void OnReplaced(ReplicaGroup group, bool? hasEqualContent)
    {
        if (!_stores.Remove(group.Id, out var damage) || damage is null)
            return;
        Count();
        Repaired?.Invoke(group, damage, hasEqualContent);
    }

    public void OnRemoved(ReplicaGroup group)
    {
        _stores.Remove(group.Id);
        Count();
    }

    private void Count() => Volatile.Write(
        ref _storesNow,
        _stores.Values.Count(damage => damage is not null) + (_isMetadataLogRepaired == false ? 1 : 0));
}

/// <summary>Something on the disk of a replica's store is damaged.</summary>
/// <param name="Generation">Of the store's directory: the next one is another copy.</param>
/// <param name="Failure">What was found: file, offset, and what was expected there.</param>
public sealed record StoreCorruption(uint Generation, StorageCorruptException Failure);
