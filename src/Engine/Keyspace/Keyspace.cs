using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Reads and writes a shard's keys. A write carries the version of its command, so every replica stores the
/// same bytes.</summary>
public sealed class Keyspace(IKeyValueStore store) : KeyReader(store)
{
    private RecordBuffer? _before;

    public IKeyValueStore Store { get; } = store;

    /// <summary>Receives keyspace notifications, unless it is null.</summary>
    public IKeyEvents? Events { get; internal set; }

    /// <summary>Receives every change while the shard is being copied for a split or merge.</summary>
    public IRecordMirror? Mirror { get; internal set; }

    /// <summary>The version that writes get. It never decreases.</summary>
    public ulong Version { get; internal set; }

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs) =>
        Put(key, value, expireAtMs, countsAsNew: false);

    /// <summary>Reports the key as new even if it exists, because Redis deletes it first.</summary>
    public void Replace(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs) =>
        Put(key, value, expireAtMs, countsAsNew: true);

    public void PutSession(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs) =>
        PutRecord(KeySpace.Session, key, value, expireAtMs);

    /// <summary>Returns false if the key did not exist or had expired. Its record is removed in any case.</summary>
    public bool Delete(ReadOnlySpan<byte> key)
    {
        var existed = TryRead(key);
        NotifyOfPrevious(key, isWritten: false);
        DeleteRecord(KeySpace.User, key);
        return existed;
    }

    public void Clear()
    {
        Store.Clear(Version);
        Mirror?.Clear();
    }

    internal void DeleteRecord(KeySpace space, ReadOnlySpan<byte> key)
    {
        Store.Delete(space, key, Version);
        Mirror?.Delete(space, key);
    }

    private void PutRecord(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs)
    {
        Store.Put(space, key, value, expireAtMs, Version);
        Mirror?.Put(space, key, value, expireAtMs, Version);
    }

    private void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, bool countsAsNew)
    {
        NotifyOfPrevious(key, isWritten: true, countsAsNew);
        PutRecord(KeySpace.User, key, value, expireAtMs);
    }

    /// <summary>A key that has expired but still has its record would get no event once it is overwritten.</summary>
    private void NotifyOfPrevious(ReadOnlySpan<byte> key, bool isWritten, bool countsAsNew = false)
    {
        if (Events?.Wants(KeyEventKinds.Expired | KeyEventKinds.New) != true)
            return;
        _before ??= new RecordBuffer();
        var exists = Store.TryRead(KeySpace.User, key, _before);
        var isExpired = exists && IsExpired(_before.ExpireAtMs);
        if (isExpired)
            Events.Notify(KeyEventKinds.Expired, "expired"u8, key);
        if (isWritten && (countsAsNew || !exists || isExpired))
            Events.Notify(KeyEventKinds.New, "new"u8, key);
    }
}
