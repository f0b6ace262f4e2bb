namespace ShardStore.Storage;

/// <summary>Computes a store's content hash anew by reading and checking every live record, a part at a time. Nobody
/// may write to the store meanwhile. The observer receives each record as it is stored.</summary>
public sealed class ContentCheck(IKeyValueStore store, IRecordVisitor? observer = null) : IRecordVisitor
{
    private ulong _cursor;
    private long _records;
    private long _bytes;

    /// <summary>Of what has been read.</summary>
    public ulong Hash { get; private set; }

    /// <summary>The size of the keys and values that have been read.</summary>
    public long Bytes => _bytes;

    /// <summary>Reads about so many bytes on. True when all has been read.</summary>
    public bool Advance(long bytes)
    {
        // One key can stand for many records, so the keys give only the first estimate.
        long meanBytes = 1 + (_records > 0 ? _bytes / _records : store.LiveBytes / Math.Max(1, store.KeyCount));
        _cursor = store.ScanStored(_cursor, (int)Math.Clamp(bytes / meanBytes, 1, int.MaxValue), this);
        return _cursor == 0;
    }

    /// <summary>Reads all that is left, and returns the hash.</summary>
    public ulong Finish()
    {
        while (!Advance(long.MaxValue))
        {
        }
        return Hash;
    }

    public void Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        (_records, _bytes) = (_records + 1, _bytes + key.Length + value.Length);
        RecordStamp stamp = new(space, sequence, expireAtMs);
        Hash += RecordHash.Share(stamp, RecordHash.Crc(stamp, key, value), key.Length, value.Length);
        observer?.Visit(space, key, value, expireAtMs, sequence);
    }
}
