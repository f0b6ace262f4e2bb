namespace ShardStore.Storage;

/// <summary>Stands in for a store that cannot be opened, until a copy replaces it.</summary>
public static class UnreadableStore
{
    /// <summary>It is empty and has no files. Every write and checkpoint fails with the corruption.</summary>
    public static IKeyValueStore For(StorageCorruptException corruption) =>
        new LazyStore(() => throw corruption, new DeletionHistory()) { OpenFailure = corruption };
}
