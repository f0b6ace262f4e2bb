using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Reads and writes a shard's keys. A write carries the version of its command, so every replica stores the
/// same bytes.</summary>
public sealed class Keyspace : KeyReader
{
    private readonly RecordBuffer _before = new();
    private Collection? _spare;
    private int _collectionIds;

    /// <param name="records">A store, unless the writes stay in the buffer.</param>
    public Keyspace(IRecordReader records) : this(new WriteBuffer(records, new WorkBudget()))
    {
    }

    private Keyspace(WriteBuffer buffer) : base(buffer, buffer.Budget) =>
        (Buffer, Deletions) = (buffer, buffer.Store?.Deletions);

    /// <summary>It lacks the writes that are still in the <see cref="Buffer"/>.</summary>
    public IKeyValueStore Store => Buffer.Store;

    /// <summary>Receives keyspace notifications, unless it is null.</summary>
    public IKeyEvents? Events { get; internal set; }

    /// <summary>Receives every change while the shard is being copied for a split or merge.</summary>
    public IRecordMirror? Mirror { get => Buffer.Mirror; internal set => Buffer.Mirror = value; }

    /// <summary>The version that writes get. It is set once for each command, and never decreases.</summary>
    public ulong Version
    {
        get;
        internal set => (field, _collectionIds) = (value, 0);
    }

    internal WriteBuffer Buffer { get; }

    /// <summary>For the records of <see cref="PendingPops"/>, which are read while a key's record is in use.</summary>
    internal RecordBuffer PopsRecord => field ??= new();

    /// <summary>Null if the writes never reach the store.</summary>
    internal AbandonedPages? Abandoned { get; init; }

    /// <inheritdoc cref="Abandoned"/>
    internal DeletionRecorder? Recorder { get; set; }

    /// <summary>Is set only on a replica that has a change stream.</summary>
    internal ChangeCapture? Capture { get; set; }

    /// <summary>Like <see cref="Capture"/>, they hear of each change before it is buffered.</summary>
    internal ShardSnapshot[] Snapshots { get; set; } = [];

    /// <summary>Receives the key and the head of each collection that may have got a new name.</summary>
    internal Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>, KeyType>? HeadStored { get; set; }

    /// <summary>Is set if the records were fetched from several shards.</summary>
    internal TransactionRun? Transaction { get; init; }

    /// <summary>Stores a string in place of whatever the key holds.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs) =>
        Put(key, value, expireAtMs, KeyType.String);

    /// <summary>Reports the key as new even if it exists, because Redis deletes it first.</summary>
    public void Replace(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs)
    {
        Budget.Caused.AddBytes(value.Length);
        Put(key, value, expireAtMs, KeyType.String, countsAsNew: true);
    }

    /// <summary>Changes the expiry time of the key that was read last, whatever its type.</summary>
    public void SetExpiry(ReadOnlySpan<byte> key, long expireAtMs)
    {
        var value = ReadRange(key, ValueRange.All);
        // The first TTL usually follows a SET. Pages pay off only for a key whose TTL keeps being renewed.
        if (Record is { Type: KeyType.String, Length: > PagedString.LargeBlockBytes, ExpireAtMs: not 0 }
            && Features.LongValues.IsEnabledAt(Level))
        {
            var paged = PagedString.Convert(Spare().Succeed(key, Record), value, PagedString.LargeBlockBytes);
            paged.Collection.ExpireAtMs = expireAtMs;
            paged.Collection.Save(key, []);
            return;
        }
        PutRecord(Space, key, value, expireAtMs, (KeyType)RecordTag.Of(Record.Sequence));
    }

    public void PutSession(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs) =>
        PutRecord(KeySpace.Session, key, value, expireAtMs);

    /// <summary>Returns false if the key did not exist or had expired. Its record is removed in any case.</summary>
    public bool Delete(ReadOnlySpan<byte> key)
    {
        if (!Buffer.TryReadHead(Space, key, Record))
            return false;
        var isExpired = IsExpired(Record.ExpireAtMs);
        if (isExpired)
            Notify(KeyEventKinds.Expired, "expired"u8, key);
        DeleteLastRead(key);
        return !isExpired;
    }

    /// <summary>A replica first lists its keys, which needs an up-to-date store and cannot be rolled back.</summary>
    public void Clear()
    {
        if (Recorder is not null && Budget.IsLimited)
            WorkBudget.Exceed();
        if (Recorder is null || !Buffer.TryBypass(ClearNow))
            ClearNow();
    }

    /// <summary>Sends a keyspace notification for the selected database.</summary>
    public void Notify(KeyEventKinds kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) =>
        Events?.Notify(Database, kind, name, key);

    /// <summary>The write buffer cannot commit such a change, so a step on an event loop is repeated without it.
    /// </summary>
    internal void Change(DatabaseChange change)
    {
        if (Budget.IsLimited)
            WorkBudget.Exceed();
        if (!Buffer.TryBypass(() => change.Store(this)))
            Buffer.Simulate(change, Version);
    }

    /// <summary>The number of keys in the selected database, without the pending writes to single keys.</summary>
    internal long CountStored() => Buffer.SourceOf(Database) is var source and not DatabaseChange.None
        ? Transaction?.Records.CountKeys(source) ?? Store.CountOf(source).Keys : 0;

    /// <summary>On a replica, no write may be pending.</summary>
    internal void ClearNow()
    {
        FailSnapshots();
        Recorder?.BeforeClear(Version);
        Buffer.Clear(Version);
        Abandoned?.OnClear();
        Capture?.Outboxes.OnCleared();
    }

    /// <summary>Returns keys that begin with the same content, and whose writes stay in their own buffer.</summary>
    internal Keyspace Overlay()
    {
        var overlay = new Keyspace(new WriteBuffer(Buffer, Budget))
        {
            Version = Version,
            NowMs = NowMs,
            Database = Database,
            Level = Level,
            _collectionIds = _collectionIds,
        };
        overlay.Buffer.Begin();
        return overlay;
    }

    internal void DeleteLastRead(ReadOnlySpan<byte> key)
    {
        CancelPops(key, Record);
        RemoveLastRead(key);
    }

    internal void Put(
        ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, KeyType type, bool countsAsNew = false)
    {
        Capture?.BeforeChange(Database, key);
        SaveForSnapshots(Space, key, isDeletion: false);
        NotifyOfPrevious(key, countsAsNew);
        HeadStored?.Invoke(key, value, type);
        if (Buffer.Exchange(new(Space, RecordTag.Add((byte)type, Version), expireAtMs), key, value, _before))
        {
            CancelPops(key, _before);
            Abandon(key, _before);
        }
        _before.Release();
    }

    internal void PutRecord(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, KeyType type = default)
    {
        if (space.Kind == KeySpace.User)
            Capture?.BeforeChange(space.Database, key);
        SaveForSnapshots(space, key, isDeletion: false);
        Buffer.Put(space, key, value, expireAtMs, RecordTag.Add((byte)type, Version));
    }

    internal void DeleteRecord(KeySpace space, ReadOnlySpan<byte> key)
    {
        if (space.Kind == KeySpace.User)
        {
            Capture?.BeforeChange(space.Database, key);
            Recorder?.OnDeleted(space.Database, key, Version);
        }
        SaveForSnapshots(space, key, isDeletion: true);
        Buffer.Delete(space, key, Version);
    }

    internal CollectionId NewCollectionId(int slot) => new(slot, Version, _collectionIds++);

    internal void Abandon(ReadOnlySpan<byte> key, RecordBuffer head) => Spare().Load(key, head).Abandon(key);

    /// <summary>Like <see cref="DeleteLastRead"/>, but unconfirmed pops still return their elements to the key.
    /// </summary>
    internal void RemoveLastRead(ReadOnlySpan<byte> key)
    {
        Capture?.BeforeChange(Database, key);
        Recorder?.OnDeleted(Database, key, RecordTag.VersionOf(Record.Sequence));
        SaveForSnapshots(Space, key, isDeletion: true);
        Buffer.Delete(Space, key, Version);
        if (Record.Type != KeyType.String)
            Abandon(key, Record);
    }

    internal void FailSnapshots() => Array.ForEach(Snapshots, static each => each.Fail("it was flushed or swapped"));

    private void SaveForSnapshots(KeySpace space, ReadOnlySpan<byte> key, bool isDeletion)
    {
        foreach (var snapshot in Snapshots)
            snapshot.BeforeChange(space, key, isDeletion);
    }

    private void CancelPops(ReadOnlySpan<byte> key, RecordBuffer gone)
    {
        if (gone.Type is KeyType.List or KeyType.SortedSet)
            PendingPops.Cancel(this, key);
    }

    private Collection Spare()
    {
        (_spare ??= new Collection { Keys = this }).Reset();
        return _spare;
    }

    /// <summary>A key that has expired but still has its record would get no event once it is overwritten.</summary>
    private void NotifyOfPrevious(ReadOnlySpan<byte> key, bool countsAsNew)
    {
        if (Events?.Wants(KeyEventKinds.Expired | KeyEventKinds.New) != true)
            return;
        var exists = Buffer.TryReadHead(Space, key, _before);
        var isExpired = exists && IsExpired(_before.ExpireAtMs);
        if (isExpired)
            Notify(KeyEventKinds.Expired, "expired"u8, key);
        if (countsAsNew || !exists || isExpired)
            Notify(KeyEventKinds.New, "new"u8, key);
    }
}
