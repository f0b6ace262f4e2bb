using ShardStore.Storage;

namespace ShardStore.Node.Commands;

/// <summary>A shard's user keys as they are at one moment: keys whose time has come are absent, though their records
/// may still be there. Writes carry one version, so every replica stores the same bytes.</summary>
public sealed class Keyspace
{
    private readonly IRecordReader _records;
    private readonly IKeyValueStore? _store;
    private RecordBuffer? _before;
    // Keys looked for since BeginRead.
    private int _found;
    private int _missed;
    private List<byte[]>? _missedKeys;

    public Keyspace(IKeyValueStore store) => (_records, _store) = (store, store);

    /// <summary>For commands that only read keys.</summary>
    public Keyspace(IRecordReader records) => _records = records;

    public IKeyValueStore Store => _store ?? throw new InvalidOperationException("these keys can only be read");

    /// <summary>Hears of what is written; null: nobody does.</summary>
    public KeyEvents? Events { get; set; }

    /// <summary>The effective time. Unit: Unix milliseconds.</summary>
    public long NowMs { get; set; }

    /// <summary>The time that the log has reached: what has expired by it is gone for all replicas and for good. At
    /// most <see cref="NowMs"/>.</summary>
    public long AgreedMs { get; set; }

    /// <summary>Set when a key was absent only because of this node's clock, not by <see cref="AgreedMs"/>. Another
    /// node's clock may be behind: whoever showed this absence could be contradicted.</summary>
    public bool RanAhead { get; set; }

    /// <summary>Before a command that only reads.</summary>
    public void BeginRead(ClientRequest request)
    {
        (_found, _missed, _missedKeys) = (0, 0, request.MissedKeys);
        _missedKeys?.Clear();
    }

    public void EndRead(ClientRequest request)
    {
        (request.KeysFound, request.KeysMissed) = (_found, _missed);
        _missedKeys = null;
    }

    /// <summary>The version that writes get; never smaller than any before.</summary>
    public ulong Version { get; set; }

    /// <summary>The record of the last successful <see cref="TryRead"/>.</summary>
    public RecordBuffer Record { get; } = new();

    public bool TryRead(ReadOnlySpan<byte> key)
    {
        var isFound = TryRead(KeySpace.User, key);
        _found += isFound ? 1 : 0;
        _missed += isFound ? 0 : 1;
        if (!isFound)
            _missedKeys?.Add(key.ToArray());
        return isFound;
    }

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key) =>
        _records.TryRead(space, key, Record) && !IsExpired(Record.ExpireAtMs);

    public bool IsExpired(long expireAtMs)
    {
        if (expireAtMs == 0 || expireAtMs > NowMs)
            return false;
        RanAhead |= expireAtMs > AgreedMs;
        return true;
    }

    /// <summary>Version of a key; 0 when it does not exist.</summary>
    public ulong VersionOf(ReadOnlySpan<byte> key) => TryRead(key) ? Record.Sequence : 0;

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs) =>
        Put(key, value, expireAtMs, tellsAsNew: false);

    /// <summary>Tells of the key as a new one even if it exists: Redis deletes it first.</summary>
    public void Replace(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs) =>
        Put(key, value, expireAtMs, tellsAsNew: true);

    private void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, bool tellsAsNew)
    {
        TellOfBefore(key, isWritten: true, tellsAsNew);
        Store.Put(KeySpace.User, key, value, expireAtMs, Version);
    }

    public void PutSession(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs) =>
        Store.Put(KeySpace.Session, key, value, expireAtMs, Version);

    /// <summary>False when there was no such key, or it had expired: its record is removed all the same.</summary>
    public bool Delete(ReadOnlySpan<byte> key)
    {
        var existed = TryRead(key);
        TellOfBefore(key, isWritten: false);
        Store.Delete(KeySpace.User, key, Version);
        return existed;
    }

    public void Clear() => Store.Clear(Version);

    /// <summary>A key that has expired but was not deleted yet gets no event of its own any more once it is written.
    /// </summary>
    private void TellOfBefore(ReadOnlySpan<byte> key, bool isWritten, bool tellsAsNew = false)
    {
        if (Events?.Wants(KeyEventKinds.Expired | KeyEventKinds.New) != true)
            return;
        _before ??= new RecordBuffer();
        var exists = _records.TryRead(KeySpace.User, key, _before);
        var isExpired = exists && IsExpired(_before.ExpireAtMs);
        if (isExpired)
            Events.Tell(KeyEventKinds.Expired, "expired"u8, key);
        if (isWritten && (tellsAsNew || !exists || isExpired))
            Events.Tell(KeyEventKinds.New, "new"u8, key);
    }
}
