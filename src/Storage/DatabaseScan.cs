namespace ShardStore.Storage;

/// <summary>Defines the operations on whole databases in terms of single records, for a store that has no faster way.
/// </summary>
internal sealed class DatabaseScan(Predicate<KeySpace> isWanted) : IRecordVisitor
{
    private readonly List<(RecordStamp Stamp, byte[] Key, byte[] Value)> _found = [];

    public static KeyCounts Count(IKeyValueStore store, int database)
    {
        var keys = Read(store, database).FindAll(record => record.Stamp.Space.Kind == KeySpace.User);
        return new KeyCounts(keys.Count, keys.Count(record => record.Stamp.ExpireAtMs != 0));
    }

    public static long[] Measure(IKeyValueStore store)
    {
        long[] bytes = new long[Databases.CountMax];
        foreach (var (stamp, key, value) in Read(store, space => space.Kind == KeySpace.User))
            bytes[stamp.Space.Database] += key.Length + value.Length + RecordTag.OwnedBytes(stamp.Sequence, value);
        return bytes;
    }

    public static void Swap(IKeyValueStore store, int one, int other, ulong version)
    {
        var records = Read(store, one).Concat(Read(store, other)).ToList();
        records.ForEach(record => store.Delete(record.Stamp.Space, record.Key, version));
        foreach (var ((space, sequence, expireAtMs), key, value) in records)
        {
            KeySpace swapped = space.In(space.Database == one ? other : one);
            store.Put(swapped, key, value, expireAtMs, RecordTag.Raise(sequence, version));
        }
    }

    public static void FindKeys(IKeyValueStore store, KeySpace space, int keysMax, IRecordVisitor visitor)
    {
        foreach (var (stamp, key, value) in Read(store, each => each == space).Take(keysMax))
            visitor.Visit(space, key, value, stamp.ExpireAtMs, stamp.Sequence);
    }

    public void Visit(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (isWanted(space))
            _found.Add((new RecordStamp(space, sequence, expireAtMs), key.ToArray(), value.ToArray()));
    }

    private static List<(RecordStamp Stamp, byte[] Key, byte[] Value)> Read(IKeyValueStore store, int database) =>
        Read(store, space => !space.IsShared && space.Database == database);

    private static List<(RecordStamp Stamp, byte[] Key, byte[] Value)> Read(
        IKeyValueStore store, Predicate<KeySpace> isWanted)
    {
        DatabaseScan scan = new(isWanted);
        for (ulong cursor = 0; (cursor = store.Scan(cursor, int.MaxValue, scan)) != 0;)
        {
        }
        return scan._found;
    }
}
