namespace ShardStore.MemoryStore;

/// <summary>A shard's records in memory, with checkpoints as whole blobs. Deterministic: no task, no clock, no
/// hash-table order. Made for tests and for the simulator, where many small stores live in one process.</summary>
public sealed class MemoryKeyValueStore : IKeyValueStore
{
    private readonly MemoryCheckpoints _checkpoints;
    private readonly MemoryRecords _records = new();
    private readonly long[] _databaseBytes = new long[Databases.CountMax];
    private StoreCounters _counters;
    private CheckpointState? _pendingState;
    private byte[] _pendingBytes = [];

    internal MemoryKeyValueStore(MemoryCheckpoints checkpoints) => _checkpoints = checkpoints;

    /// <summary>Held while records change: readers are other threads.</summary>
    internal Lock Writing { get; } = new();

    /// <summary>Goes up when all readers must stop.</summary>
    internal int Generation { get; private set; }

    public DeletionHistory Deletions { get; private set; } = new();
    public long KeyCount => _counters.KeyCount;
    public long ExpiringCount => _counters.ExpiringCount;
    public long LiveBytes => _counters.LiveBytes;
    public long DiskBytes => _checkpoints.Bytes;
    public ulong ContentHash => _counters.ContentHash;
    public long EarliestExpiryMs { get; private set; } = long.MaxValue;
    public bool IsInMemory => true;
    public IStoreMaintenance? Maintenance => null;

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into)
    {
        if (!_records.TryGet(space, key, out MemoryRecord? record))
            return false;
        into.Fill(record.Value, record.Stamp.ExpireAtMs, record.Stamp.Sequence);
        return true;
    }

    public KeyCounts CountOf(int database) => _counters.CountOf(database);

    public long[]? MeasureDatabases() => [.. _databaseBytes];

    public IStoreReader OpenReader() => new MemoryStoreReader(this);

    public void Put(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        StoreLimits.Check(space, key.Length);
        StoreLimits.CheckValue(value.Length, expireAtMs);
        RecordStamp stamp = new(space, sequence, expireAtMs);
        MemoryRecord record = new(stamp, key.ToArray(), value.ToArray(), MemoryRecords.HashOf(space, key));
        lock (Writing)
            Set(record);
    }

    public bool Delete(KeySpace space, ReadOnlySpan<byte> key, ulong sequence)
    {
        if (!_records.TryGet(space, key, out MemoryRecord? record))
            return false;
        Uncount(record);
        lock (Writing)
            _records.Remove(record);
        return true;
    }

    public void Clear(ulong sequence)
    {
        foreach (MemoryRecord record in _records.All)
        {
            if (record.Stamp.Space != KeySpace.Session)
                Uncount(record);
        }
        lock (Writing)
        {
            Generation++;
            _records.KeepOnly(KeySpace.Session);
        }
    }

    public ulong ComputeContentHash()
    {
        StoreCounters anew = default;
        foreach (MemoryRecord record in _records.All)
        {
            uint crc = RecordHash.Crc(record.Stamp, record.Key, record.Value);
            anew.Add(record.Stamp, crc, record.Key.Length, record.Value.Length);
        }
        return anew.ContentHash;
    }

    public ulong Scan(ulong cursor, int recordsMax, IRecordVisitor visitor) =>
        _records.Scan(cursor, Math.Max(1, recordsMax), record => visitor.Visit(record.Stamp.Space, record.Key,
            record.Value, record.Stamp.ExpireAtMs, record.Stamp.Sequence));

    public KeyCursor ScanKeys(KeyCursor cursor, int keysMax, IRecordVisitor visitor) =>
        new(Scan(cursor.Position, keysMax, visitor));

    public bool FindExpired(long nowMs, int keysMax, IRecordVisitor visitor)
    {
        EarliestExpiryMs = long.MaxValue;
        foreach (MemoryRecord record in _records.All.Where(record => record.Stamp.ExpireAtMs != 0))
        {
            RecordStamp stamp = record.Stamp;
            EarliestExpiryMs = Math.Min(EarliestExpiryMs, stamp.ExpireAtMs);
            if (stamp.ExpireAtMs <= nowMs && keysMax-- > 0)
                visitor.Visit(stamp.Space, record.Key, [], stamp.ExpireAtMs, stamp.Sequence);
        }
        return keysMax < 0;
    }

    public bool TryBeginCheckpoint(CheckpointState state)
    {
        if (_pendingState is not null)
            return false;
        _pendingBytes = MemoryCheckpointCodec.Write(state, _counters.ContentHash, [.. _records.All], Deletions);
        _pendingState = state;
        return true;
    }

    /// <summary>The blob is written here and not in the background, so that a run stays a function of its calls.
    /// </summary>
    public CheckpointState? PollCheckpoint()
    {
        CheckpointState? durable = _pendingState;
        if (durable is null)
            return null;
        _checkpoints.Write(_pendingBytes);
        _pendingState = null;
        _pendingBytes = [];
        return durable;
    }

    public ISnapshotSource? OpenSnapshot()
    {
        if (_checkpoints.ReadNewest(out string name) is not { } bytes)
            return null;
        CheckpointState state = MemoryCheckpointCodec.Read(name, bytes, out ulong contentHash, _ => { });
        return new MemorySnapshotSource(bytes, state, contentHash);
    }

    public IScrub? OpenScrub() => _checkpoints.OpenScrub();

    /// <summary>All it reads by itself is in memory.</summary>
    public StorageCorruptException? Damage => null;

    public void Dispose()
    {
        lock (Writing)
            Generation++;
    }

    internal CheckpointState Load(string name, byte[] bytes)
    {
        CheckpointState state = MemoryCheckpointCodec.Read(name, bytes, out ulong contentHash, Set);
        if (contentHash != _counters.ContentHash)
            throw new StorageCorruptException(name, 0, $"content hash {contentHash:x16}, found {ContentHash:x16}");
        Deletions = MemoryCheckpointCodec.ReadDeletions(name, bytes);
        return state;
    }

    private void Set(MemoryRecord record)
    {
        if (_records.TryGet(record.Stamp.Space, record.Key, out MemoryRecord? old))
            Uncount(old);
        _records.Set(record);
        if (record.Stamp.ExpireAtMs != 0)
            EarliestExpiryMs = Math.Min(EarliestExpiryMs, record.Stamp.ExpireAtMs);
        _counters.Add(record.Stamp, record.Crc, record.Key.Length, record.Value.Length);
        _databaseBytes[record.Stamp.Space.Database] += SizeOf(record);
    }

    private void Uncount(MemoryRecord record)
    {
        _counters.Remove(record.Stamp, record.Crc, record.Key.Length, record.Value.Length);
        _databaseBytes[record.Stamp.Space.Database] -= SizeOf(record);
    }

    private static long SizeOf(MemoryRecord record) => record.Stamp.Space.Kind != KeySpace.User ? 0
        : record.Key.Length + record.Value.Length + RecordTag.OwnedBytes(record.Stamp.Sequence, record.Value);
}
