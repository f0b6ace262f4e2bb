using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Swaps a database with another one, or deletes its keys if the other is <see cref="None"/>.</summary>
internal readonly record struct DatabaseChange(int Database, int Other)
{
    /// <summary>Stands for a database that is always empty.</summary>
    public const int None = byte.MaxValue;

    /// <summary>The key of an empty record beside the sessions, whose keys have other lengths.</summary>
    public static ReadOnlySpan<byte> LastSwapKey => "swap"u8;

    /// <summary>The database with which one exchanges its keys. That is the same one if it is not affected.</summary>
    public int PartnerOf(int database) =>
        database == Database ? Other : database == Other && Other != None ? Database : database;

    /// <summary>Changes the store, which takes too long for an event loop. No write may be pending.</summary>
    public void Store(Keyspace keys)
    {
        keys.FailSnapshots();
        var hasDeliveries = Deliveries.Follow(keys, this);
        var (outboxes, database) = (keys.Capture?.Outboxes, Database);
        var hasOtherChanges = outboxes?.All.Any(
            outbox => outbox.Definition.RetiredId == 0 && !outbox.Definition.Concerns(database)) == true;
        outboxes?.Destinations.BeforeChangeOfAll();
        if (Other != None)
            Swap(keys);
        else if (!hasDeliveries && !hasOtherChanges && keys.Store.CountOf(Database).Keys == keys.Store.KeyCount)
            keys.ClearNow();
        else
            DeleteKeys(keys);
        outboxes?.Drop(Database);
        if (Other != None)
            outboxes?.Drop(Other);
    }

    /// <summary>A swap alone need not change the content hash, by which a backup recognizes an unchanged shard.
    /// </summary>
    private void Swap(Keyspace keys)
    {
        keys.Recorder?.BeforeEmptying(Database, keys.Version);
        keys.Recorder?.BeforeEmptying(Other, keys.Version);
        keys.Buffer.Swap(Database, Other, keys.Version);
        keys.Buffer.Watcher?.OnSwapped(Database, Other);
        keys.Capture?.Outboxes.Destinations.OnSwapped(Database, Other);
        keys.PutSession(LastSwapKey, [], expireAtMs: 0);
    }

    /// <summary>The replicas find the keys in different orders, which does not affect the result.</summary>
    private void DeleteKeys(Keyspace keys)
    {
        using var selection = keys.Select(Database);
        keys.Recorder?.BeforeEmptying(Database, keys.Version);
        var head = new RecordBuffer();
        FoundRecords.Drain(keys.Store, keys.Space, (key, sequence) =>
        {
            if (KeyTypes.Of(sequence) != KeyType.String && keys.Buffer.TryRead(keys.Space, key, head))
                keys.Abandon(key, head);
            keys.Buffer.Delete(keys.Space, key, keys.Version);
        });
        if (keys.Store.CountOf(Database).Keys is var left and > 0)
            throw new StorageCorruptException($"database {Database}", 0, $"{left} more keys, found none");
        keys.Buffer.Watcher?.OnCleared();
    }
}
