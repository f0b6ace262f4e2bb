namespace ShardStore.Storage;

/// <summary>An empty store that is opened by its first write or checkpoint. Until then it needs none of FASTER's pages,
/// tables and sessions, which take half a megabyte.</summary>
internal sealed class LazyStore(Func<FasterKeyValueStore> open, DeletionHistory deletions) : IKeyValueStore
{
    private readonly Lock _opening = new();
    private readonly List<LazyReader> _waiting = [];
    private volatile FasterKeyValueStore? _store;

    public DeletionHistory Deletions => deletions;
    public long KeyCount => _store?.KeyCount ?? 0;
    public long ExpiringCount => _store?.ExpiringCount ?? 0;
    public long LiveBytes => _store?.LiveBytes ?? 0;
    public long DiskBytes => _store?.DiskBytes ?? 0;
    public ulong ContentHash => _store?.ContentHash ?? 0;
    public long EarliestExpiryMs => _store?.EarliestExpiryMs ?? long.MaxValue;
    public bool IsInMemory => _store?.IsInMemory ?? true;
    public IStoreMaintenance? Maintenance => _store;
    public StorageCorruptException? Damage => _store?.Damage;

    public StorageCorruptException? OpenFailure { get; init; }

    private FasterKeyValueStore Opened => _store ?? Open();

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into)
    {
        if (_store is { } store)
            return store.TryRead(space, key, into);
        StoreLimits.Check(space, key.Length);
        return false;
    }

    public IStoreReader OpenReader()
    {
        lock (_opening)
        {
            if (_store is { } store)
                return store.OpenReader();
            _waiting.Add(new LazyReader());
            return _waiting[^1];
        }
    }

    public void Put(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
        => Opened.Put(space, key, value, expireAtMs, sequence);

    public bool Exchange(in RecordStamp stamp, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, RecordBuffer tagged) =>
        Opened.Exchange(stamp, key, value, tagged);

    public void Swap(int one, int other, ulong version) => Opened.Swap(one, other, version);

    public KeyCounts CountOf(int database) => _store?.CountOf(database) ?? default;

    public long[]? MeasureDatabases() => _store is { } store ? store.MeasureDatabases() : new long[Databases.CountMax];

    public int? LengthOf(KeySpace space, ReadOnlySpan<byte> key) => _store?.LengthOf(space, key);

    public long PrefetchIndex(KeySpace space, ReadOnlySpan<byte> key) => _store?.PrefetchIndex(space, key) ?? 0;

    public void PrefetchRecords(ReadOnlySpan<long> keys) => _store?.PrefetchRecords(keys);

    public bool Delete(KeySpace space, ReadOnlySpan<byte> key, ulong sequence) => Opened.Delete(space, key, sequence);

    public void Clear(ulong sequence) => _store?.Clear(sequence);

    public bool TryClearInPlace() => _store?.TryClearInPlace() ?? true;

    public ulong ComputeContentHash() => _store?.ComputeContentHash() ?? 0;

    public ulong Scan(ulong cursor, int recordsMax, IRecordVisitor visitor) =>
        _store?.Scan(cursor, recordsMax, visitor) ?? 0;

    public ulong ScanStored(ulong cursor, int recordsMax, IRecordVisitor visitor) =>
        _store?.ScanStored(cursor, recordsMax, visitor) ?? 0;

    public KeyCursor ScanKeys(KeyCursor cursor, int keysMax, IRecordVisitor visitor) =>
        _store?.ScanKeys(cursor, keysMax, visitor) ?? default;

    public KeyCursor ScanSpace(KeySpace space, KeyCursor cursor, int keysMax, IRecordVisitor visitor) =>
        _store?.ScanSpace(space, cursor, keysMax, visitor) ?? default;

    public void FindKeys(KeySpace space, int keysMax, IRecordVisitor visitor) =>
        _store?.FindKeys(space, keysMax, visitor);

    public bool FindExpired(long nowMs, int keysMax, IRecordVisitor visitor) =>
        _store?.FindExpired(nowMs, keysMax, visitor) ?? false;

    public bool TryBeginCheckpoint(CheckpointState state) => Opened.TryBeginCheckpoint(state);

    public CheckpointState? PollCheckpoint() => _store?.PollCheckpoint();

    public ISnapshotSource? OpenSnapshot() => _store?.OpenSnapshot();

    public IScrub? OpenScrub() => _store?.OpenScrub();

    public void Dispose()
    {
        lock (_opening)
            _waiting.ForEach(reader => reader.Dispose());
        _store?.Dispose();
    }

    private FasterKeyValueStore Open()
    {
        lock (_opening)
        {
            FasterKeyValueStore store = open();
            foreach (LazyReader reader in _waiting.Where(reader => !reader.IsClosed))
                reader.Attach(store.OpenReader());
            _waiting.Clear();
            return _store = store;
        }
    }

    /// <summary>Finds nothing until the store is opened.</summary>
    private sealed class LazyReader : IStoreReader
    {
        private volatile IStoreReader? _reader;
        private volatile bool _isDisposed;

        public bool IsClosed => _reader?.IsClosed ?? _isDisposed;

        public void Attach(IStoreReader reader) => _reader = reader;

        public StoreRead TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into, bool mayWait)
        {
            if (_reader is { } reader)
                return reader.TryRead(space, key, into, mayWait);
            StoreLimits.Check(space, key.Length);
            return _isDisposed ? StoreRead.Unsure : StoreRead.Missing;
        }

        public bool IsSlow(KeySpace space, ReadOnlySpan<byte> key) => _reader?.IsSlow(space, key) ?? false;

        public bool IsOnDisk(KeySpace space, ReadOnlySpan<byte> key) => _reader?.IsOnDisk(space, key) ?? false;

        public void Prefetch(KeySpace space, ReadOnlySpan<byte> key) => _reader?.Prefetch(space, key);

        public void BeginPrefetch(KeySpace space, ReadOnlySpan<byte> key) => _reader?.BeginPrefetch(space, key);

        public long PrefetchIndex(KeySpace space, ReadOnlySpan<byte> key) => _reader?.PrefetchIndex(space, key) ?? 0;

        public void PrefetchRecord(long key) => _reader?.PrefetchRecord(key);

        public void Dispose()
        {
            _isDisposed = true;
            _reader?.Dispose();
        }
    }
}
