using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Swaps a database with another one, or deletes its keys if the other is <see cref="None"/>.</summary>
internal readonly record struct DatabaseChange(int Database, int Other)
{
    /// <summary>Stands for a database that is always empty.</summary>
    public const int None = byte.MaxValue;

    private const int RecordsPerStep = 1024;

    /// <summary>The key of an empty record beside the sessions, whose keys have other lengths.</summary>
    public static ReadOnlySpan<byte> LastSwapKey => "swap"u8;

    /// <summary>The database with which one exchanges its keys. That is the same one if it is not affected.</summary>
    public int PartnerOf(int database) =>
        database == Database ? Other : database == Other && Other != None ? Database : database;

    /// <summary>Changes the store, which takes too long for an event loop. No write may be pending.</summary>
    public void Store(Keyspace keys)
    {
        var hasDeliveries = Deliveries.Follow(keys, this);
        if (Other != None)
            Swap(keys);
        else if (!hasDeliveries && keys.Store.CountOf(Database).Keys == keys.Store.KeyCount)
            keys.Clear();
        else
            DeleteKeys(keys);
    }

    /// <summary>A swap alone need not change the content hash, by which a backup recognizes an unchanged shard.
    /// </summary>
    private void Swap(Keyspace keys)
    {
        keys.Buffer.Swap(Database, Other, keys.Version);
        keys.PutSession(LastSwapKey, [], expireAtMs: 0);
    }

    /// <summary>The replicas find the keys in different orders, which does not affect the result.</summary>
    private void DeleteKeys(Keyspace keys)
    {
        using var selection = keys.Select(Database);
        var (found, head, cursor) = (new FoundKeys(keys.Space), new RecordBuffer(), default(KeyCursor));
        for (var left = keys.Store.CountOf(Database).Keys; left > 0; found.Clear())
        {
            cursor = keys.Store.ScanKeys(cursor, RecordsPerStep, found);
            foreach (var (key, type) in found)
            {
                if (type != KeyType.String && keys.Buffer.TryRead(keys.Space, key, head))
                    keys.Abandon(key, head);
                keys.DeleteRecord(keys.Space, key);
            }
            left = keys.Store.CountOf(Database).Keys;
            Invariant.Check(left == 0 || cursor != default, "a scan finds every key of a database");
        }
        keys.Buffer.Watcher?.OnCleared();
    }
}

/// <summary>Collects the keys of one space, because a store must not be changed during a step of a scan.</summary>
internal sealed class FoundKeys(KeySpace wanted) : List<(byte[] Key, KeyType Type)>, IRecordVisitor
{
    public void Visit(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (space == wanted)
            Add((key.ToArray(), KeyTypes.Of(sequence)));
    }
}
