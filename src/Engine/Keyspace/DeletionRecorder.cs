using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Adds the deletions of a replica to its <see cref="DeletionHistory"/>. The history cannot be rolled back,
/// and it must get the same calls on all replicas, however each one buffers its writes and orders its keys.</summary>
internal sealed class DeletionRecorder(IKeyValueStore store, WorkBudget budget)
{
    /// <summary>A flush or a swap of more keys counts as a change of every name in the database.</summary>
    private const int ListedKeysMax = 4096;

    private readonly DeletionHistory _history = store.Deletions;
    private readonly List<(uint Hash, ulong Version)> _tentative = [];

    /// <summary>The version must not be lower than that of the deleted record.</summary>
    public void OnDeleted(int database, ReadOnlySpan<byte> key, ulong version)
    {
        if (budget.IsLimited)
            _tentative.Add((DeletionHistory.HashOf(database, key), version));
        else
            _history.Add(DeletionHistory.HashOf(database, key), version);
    }

    /// <summary>Ends a step that has run with a limited budget.</summary>
    public void EndAttempt(bool isKept)
    {
        for (var i = 0; isKept && i < _tentative.Count; i++)
            _history.Add(_tentative[i].Hash, _tentative[i].Version);
        _tentative.Clear();
    }

    /// <inheritdoc cref="BeforeEmptying"/>
    public void BeforeClear(ulong version)
    {
        for (var database = 0; database < Databases.CountMax; database++)
            BeforeEmptying(database, version);
    }

    /// <summary>The keys of a database are about to be deleted or swapped away. No write may be pending.</summary>
    public void BeforeEmptying(int database, ulong version)
    {
        var count = _history.IsStarted ? store.CountOf(database).Keys : 0;
        if (count > ListedKeysMax)
            _history.AddAll(database, version);
        if (count is 0 or > ListedKeysMax)
            return;
        var deletions = FoundRecords.In(store, Databases.KeysOf(database)).ConvertAll(
            each => (Hash: DeletionHistory.HashOf(database, each.Key), Version: RecordTag.VersionOf(each.Sequence)));
        deletions.Sort();
        foreach (var deletion in deletions)
            _history.Add(deletion.Hash, deletion.Version);
    }
}
