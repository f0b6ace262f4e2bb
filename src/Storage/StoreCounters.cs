namespace ShardStore.Storage;

/// <summary>The figures a store keeps up with every write and saves with every checkpoint, so that opening one needs
/// no scan.</summary>
internal record struct StoreCounters(
    long KeyCount, long ExpiringCount, long RecordCount, long LiveBytes, ulong ContentHash)
{
    /// <summary>The store has held a record that releases before 1.2.0 would misread.</summary>
    public bool HasCollections { get; set; }

    /// <summary>The store has held a record with a tag from <see cref="RecordTag.LongValuesMin"/> on.</summary>
    public bool HasLongValues { get; set; }

    /// <summary>The counts of the databases from 1 on, by their stored numbers. Null until one of them has a key.
    /// </summary>
    public KeyCounts[]? Numbered { get; set; }

    /// <summary>A copy that later writes do not change.</summary>
    public readonly StoreCounters Snapshot() => this with { Numbered = Numbered?.ToArray() };

    public readonly KeyCounts CountOf(int database)
    {
        if (database > 0)
            return Numbered?[database - 1] ?? default;
        KeyCounts rest = new(KeyCount, ExpiringCount);
        foreach (KeyCounts other in Numbered.AsSpan())
            rest = rest.Plus(-other.Keys, -other.Expiring);
        return rest;
    }

    public void Add(in RecordStamp stamp, uint crc, int keyBytes, int valueBytes)
    {
        Count(stamp, 1, keyBytes + (long)valueBytes);
        HasCollections |= RecordTag.Of(stamp.Sequence) != 0 || stamp.Space > KeySpace.Session;
        HasLongValues |= RecordTag.Of(stamp.Sequence) >= RecordTag.LongValuesMin;
        ContentHash += RecordHash.Share(stamp, crc, keyBytes, valueBytes);
    }

    public void Remove(in RecordStamp stamp, uint crc, int keyBytes, int valueBytes)
    {
        Count(stamp, -1, -(keyBytes + (long)valueBytes));
        ContentHash -= RecordHash.Share(stamp, crc, keyBytes, valueBytes);
    }

    private void Count(in RecordStamp stamp, int records, long bytes)
    {
        RecordCount += records;
        LiveBytes += bytes;
        if (stamp.Space.Kind != KeySpace.User)
            return;
        KeyCount += records;
        if (stamp.ExpireAtMs != 0)
            ExpiringCount += records;
        if (stamp.Space == KeySpace.User)
            return;
        ref KeyCounts counts = ref (Numbered ??= new KeyCounts[Databases.CountMax - 1])[stamp.Space.Database - 1];
        counts = counts.Plus(records, stamp.ExpireAtMs != 0 ? records : 0);
    }
}
