using System.Diagnostics.CodeAnalysis;
using ShardStore.Storage.Checkpoints;
using ShardStore.Storage.Faster;
using ShardStore.Storage.Files;
using ShardStore.Storage.Space;

namespace ShardStore.Storage;

/// <summary>A shard replica's records in a FASTER log of its own directory.</summary>
public sealed class FasterKeyValueStore : IKeyValueStore, IStoreMaintenance
{
    private const int ReadAheadBytesMax = 16 << 10;

    /// <summary>Reading the records of one bucket of the index takes about as long as this much of the log in order.
    /// </summary>
    private const int LogBytesPerBucketRead = 32 << 10;

    // Deleting this much takes about as long as the files, syncs and tables of a new log.
    private const int ClearedInPlaceRecordsMax = 4096;
    private const int ClearedInPlaceColdRecordsMax = 256;
    private const int ClearedInPlaceBytesMax = 1 << 20;

    private readonly string _directory;
    private readonly StoreOptions _options;
    private readonly StoreBudget _budget;
    private readonly List<ShardLog> _retired = [];
    private readonly StoreSpace _space = new();
    private readonly CheckpointReaders _readers = new();
    private ShardLog _log;
    private ShardRecords _records;
    private LogScanner _scanner;
    private KeyScanner _keys;
    private LogMaintenance _maintenance;
    private SegmentSealer _sealer;
    private CheckpointRun? _run;
    private LogPurge? _purge;
    private CheckpointManifest? _newest;
    private volatile DatabaseMap? _map;
    private volatile StorageCorruptException? _damage;

    // The range of the log when the last checkpoint began, and the size of the logs that were cleared since.
    private (long Begin, long Tail) _checkpointed;
    private long _clearedBytes;
    private bool _isFreeingDue;

    internal FasterKeyValueStore(
        string directory, StoreOptions options, StoreBudget budget, ShardLog log, CheckpointManifest? newest)
    {
        _directory = directory;
        _options = options;
        _budget = budget;
        _newest = newest;
        _map = newest?.Map;
        _isFreeingDue = newest is not null;
        StoreCounters counters = newest?.Counters ?? default;
        long[]? databaseBytes = counters.KeyCount == 0 ? new long[Databases.CountMax] : newest?.DatabaseBytes;
        Use(log, new ShardRecords(log, counters, databaseBytes));
    }

    public required DeletionHistory Deletions { get; init; }
    public long KeyCount => _records.Counters.KeyCount;
    public long ExpiringCount => _records.Counters.ExpiringCount;
    public long LiveBytes => _records.Counters.LiveBytes;
    public long DiskBytes => StoreFiles.BytesIn(_directory);
    public ulong ContentHash => _records.Counters.ContentHash;
    public long EarliestExpiryMs => _log.Expiries.EarliestMs;
    public bool IsInMemory => _log.HeadAddress <= _log.BeginAddress;
    public IStoreMaintenance Maintenance => this;
    public long UncheckpointedBytes => _log.TailAddress - _checkpointed.Tail;
    public long UnwrittenBytes => _space.UnwrittenBytes;
    public long ReclaimableBytes => _log.BeginAddress - _checkpointed.Begin + _clearedBytes;
    public bool IsEvicting => _log.Memory.IsEvicting;

    /// <summary>Cold segments are being compressed in the background.</summary>
    public bool IsSealing => _sealer.IsRunning;

    internal long IndexBytes => _log.Index.TableBytes;

    /// <inheritdoc cref="KeyScanner.Examined"/>
    internal long ExaminedRecords => _keys.Examined;

    /// <inheritdoc cref="ShardLog.Operations"/>
    internal long Operations => _log.Operations;

    /// <summary>Null until the first swap. Any thread.</summary>
    internal DatabaseMap? Map => _map;

    /// <summary>Maintenance can wait until corruption has been repaired, and must not overlap a checkpoint.</summary>
    private bool MayMaintain => _run is null && Damage is null;

    private bool MaySeal => _newest?.Generation == _log.Generation && Damage is null && _options.MaySeal;

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into)
    {
        if (_map is not { } map)
            return _records.TryRead(space, key, into);
        bool isFound = _records.TryRead(map.Stored(space), key, into);
        if (isFound)
            into.RaiseVersion(map.VersionMin(space));
        return isFound;
    }

    public KeyCounts CountOf(int database) => _records.Counters.CountOf(Stored(Databases.KeysOf(database)).Database);

    public long[]? MeasureDatabases()
    {
        var (sizes, map) = (_records.Sizes, _map);
        sizes.Request();
        long[]? stored = sizes.Snapshot();
        return stored is null || map is null ? stored
            : [.. stored.Select((_, database) => stored[map.Stored(Databases.KeysOf(database)).Database])];
    }

    public void Swap(int one, int other, ulong version) =>
        _map = (_map ?? DatabaseMap.Unswapped).Swap(one, other, version);

    public int? LengthOf(KeySpace space, ReadOnlySpan<byte> key) => _records.LengthOf(Stored(space), key);

    public long PrefetchIndex(KeySpace space, ReadOnlySpan<byte> key) => _records.PrefetchIndex(Stored(space), key);

    public void PrefetchRecords(ReadOnlySpan<long> keys)
    {
        foreach (long hash in keys)
            _log.Memory.Prefetch(_log.Index.HeadOf(hash));
    }

    public IStoreReader OpenReader() => new FasterStoreReader(_log, this);

    public void Put(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        _records.Put(new RecordStamp(Stored(space), sequence, expireAtMs), key, value);
        PayForWrite();
    }

    public bool Exchange(in RecordStamp stamp, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, RecordBuffer tagged)
    {
        ulong replaced = _records.Put(stamp with { Space = Stored(stamp.Space) }, key, value, tagged);
        PayForWrite();
        return RecordTag.Of(replaced) != 0;
    }

    public bool Delete(KeySpace space, ReadOnlySpan<byte> key, ulong sequence)
    {
        bool deleted = _records.Delete(Stored(space), key);
        PayForWrite();
        return deleted;
    }

    /// <summary>Goes on in a new generation with a copy of the sessions. The old one stays on disk until a checkpoint
    /// of the new one is durable: a crash before that finds the newest checkpoint whole and replays the clearing.
    /// </summary>
    public void Clear(ulong sequence)
    {
        ulong generation = _log.Generation + 1;
        LogShape shape = LogShape.New(_options);
        string directory = StoreFiles.Generation(_directory, generation);
        DurableFile.CreateDirectory(directory);
        ShardLog log = ShardLog.Create(directory, generation, shape, _budget);
        ShardRecords records = new(log, default, new long[Databases.CountMax]);
        if (_records.Counters.RecordCount > KeyCount)
            CopySessionsTo(records);
        Invariant.Check(records.Counters.KeyCount == 0, "no key survives the clearing of a store");
        _log.Readers.CloseAll();
        _map = null;
        _retired.Add(_log);
        _clearedBytes += _log.TailAddress - _checkpointed.Begin;
        Use(log, records);
        DisposeRetired();
    }

    /// <summary>A grown index and swapped databases are reset only with a new log.</summary>
    public bool TryClearInPlace()
    {
        if (_records.Counters.RecordCount > (IsInMemory ? ClearedInPlaceRecordsMax : ClearedInPlaceColdRecordsMax)
            || LiveBytes > ClearedInPlaceBytesMax || IndexBytes > _options.IndexBytes || _map is not null)
            return false;
        for (KeySpace space = KeySpace.User; space <= Databases.LastSpace; space++)
        {
            if (space != KeySpace.Session && _log.Index.BucketsOf(space) is not null)
                FoundRecords.Drain(this, space, (key, sequence) => Delete(space, key, sequence));
        }
        return KeyCount == 0;
    }

    public ulong ComputeContentHash() => new ContentCheck(this).Finish();

    public ulong ComputeContentHash(IRecordVisitor visitor) => new ContentCheck(this, Translate(visitor)).Finish();

    public ulong Scan(ulong cursor, int recordsMax, IRecordVisitor visitor) =>
        ScanStored(cursor, recordsMax, Translate(visitor));

    public ulong ScanStored(ulong cursor, int recordsMax, IRecordVisitor visitor) =>
        _scanner.Scan(cursor, Math.Max(1, recordsMax), visitor);

    public KeyCursor ScanKeys(KeyCursor cursor, int keysMax, IRecordVisitor visitor) =>
        _records.Counters.RecordCount == 0
            ? default : _keys.Scan(cursor, Math.Max(1, keysMax), Translate(visitor));

    public KeyCursor ScanSpace(KeySpace space, KeyCursor cursor, int keysMax, IRecordVisitor visitor) =>
        _keys.ScanSpace(
            Stored(space), (CountOf(space.Database).Keys, _records.Counters.RecordCount), cursor, Math.Max(1, keysMax),
            Translate(visitor));

    public void FindKeys(KeySpace space, int keysMax, IRecordVisitor visitor) =>
        _keys.Find(Stored(space), Math.Max(1, keysMax), Translate(visitor));

    public bool FindExpired(long nowMs, int keysMax, IRecordVisitor visitor) =>
        _log.Expiries.Find(_log, nowMs, keysMax, Translate(visitor));

    public void UseAccount(IDiskAccount account) => _space.Account = account;

    public void Tick(long nowMs)
    {
        _log.Device.ThrowIfFailed();
        if (!_log.Memory.Tick(nowMs))
            return;
        long meanBytes = LiveBytes / Math.Max(1, _records.Counters.RecordCount);
        _log.Device.TypicalRecordBytes = (int)Math.Min(meanBytes + LogShape.RecordOverheadBytes, ReadAheadBytesMax);
        _space.Count(_log);
        FreeIfDue();
        if (MaySeal)
            _sealer.Tick(nowMs, _newest!.LastSegment, LogCompactor.CompactedBytes(_records.Counters));
    }

    public bool HasWork(bool isIdle) => MayMaintain && _maintenance.HasWork(_records.Counters, isIdle);

    public void RunStep(bool isIdle)
    {
        try
        {
            if (MayMaintain)
                _maintenance.Step(_records.Counters, isIdle);
            _space.OnWritten(_log);
        }
        catch (StorageCorruptException damage)
        {
            _damage = damage;
        }
    }

    public void BeginPurge() => _purge = new LogPurge(_log);

    public PurgeStage PollPurge()
    {
        if (_purge is not { } purge)
            return PurgeStage.Done;
        if (MayMaintain && purge.CanRewrite(_log))
            return PurgeStage.Rewriting;
        if (!purge.IsCoveredBy(_newest))
            return PurgeStage.AwaitsCheckpoint;
        _isFreeingDue = true;
        FreeIfDue();
        if (purge.HasFilesIn(_directory, _log))
            return PurgeStage.AwaitsReaders;
        _purge = null;
        return PurgeStage.Done;
    }

    public long RunPurgeStep()
    {
        try
        {
            long bytes = MayMaintain && _purge?.CanRewrite(_log) == true ? _maintenance.StepPurge(_purge.End) : 0;
            _space.OnWritten(_log);
            return bytes;
        }
        catch (StorageCorruptException damage)
        {
            _damage = damage;
            return 0;
        }
    }

    public void ExpectRecords(long records) => _maintenance.ExpectRecords(records);

    public void FlushFullPages()
    {
        // Every overwrite of a flushed record takes disk space that only a checkpoint frees.
        long needed = LogCompactor.CompactedBytes(_records.Counters);
        if (_run is null && UncheckpointedBytes <= needed + (needed / 8))
            _log.FlushFullPages();
    }

    public bool TryBeginCheckpoint(CheckpointState state)
    {
        if (_run is not null)
            return false;
        Invariant.Check(_log.TailAddress >= _checkpointed.Tail, "a checkpoint covers the previous one");
        Invariant.Check(KeyCount <= _records.Counters.RecordCount, "every key has a record");
        _run = CheckpointRun.Begin(
            _directory, _log, _newest, state, (_records.Counters, _map, Deletions.Write(), _records.Sizes.Snapshot()));
        (_checkpointed, _clearedBytes) = ((_log.BeginAddress, _log.TailAddress), 0);
        return true;
    }

    public CheckpointState? PollCheckpoint()
    {
        if (_run is not { Work.IsCompleted: true } run)
            return null;
        _run = null;
        CheckpointManifest manifest = run.Work.GetAwaiter().GetResult();
        _newest = manifest;
        _space.Count(_log);
        DisposeRetired();
        _readers.OnCheckpoint(manifest);
        _isFreeingDue = true;
        FreeIfDue();
        if (run.Log != _log)
            return manifest.State;
        _log.Device.Files.OnSyncedBelow(manifest.LastSegment);
        _log.Device.Checksums.DropBelow(manifest.FirstByte);
        _maintenance.OnCheckpointed();
        if (_space.IsScarce && MaySeal)
            _sealer.SealBelow(manifest.LastSegment);
        return manifest.State;
    }

    public ISnapshotSource? OpenSnapshot()
    {
        if (_newest is null)
            return null;
        FasterSnapshotSource source = new(StoreFiles.Generation(_directory, _newest.Generation), _newest, _options.Key)
        {
            OnCorruption = corruption => _damage = corruption,
        };
        _readers.Add(source.Files);
        return source;
    }

    public IScrub? OpenScrub()
    {
        if (_newest is null)
            return null;
        CheckpointScrub scrub = new(_directory, _newest, _options.Key);
        _readers.Add(scrub);
        return scrub;
    }

    public StorageCorruptException? Damage => _damage;

    /// <summary>Waits for a checkpoint that is on its way: it reads the log's memory.</summary>
    public void Dispose()
    {
        if (_run is not null)
            Task.WaitAny(_run.Work);
        if (_run is { Work.IsCompletedSuccessfully: true })
            PollCheckpoint();
        _run = null;
        DisposeRetired();
        _log.Dispose();
        _space.Dispose();
        _readers.OnClosed();
    }

    internal KeySpace Stored(KeySpace space) => _map is { } map ? map.Stored(space) : space;

    private IRecordVisitor Translate(IRecordVisitor visitor) => _map?.Translate(visitor) ?? visitor;

    [MemberNotNull(nameof(_log), nameof(_records), nameof(_scanner), nameof(_keys))]
    [MemberNotNull(nameof(_maintenance), nameof(_sealer))]
    private void Use(ShardLog log, ShardRecords records)
    {
        _log = log;
        _records = records;
        _scanner = new LogScanner(log, records);
        _keys = new KeyScanner(log, _options.ScanRandomReadBytesMax);
        _sealer = new SegmentSealer(log, _space, corruption => _damage = corruption, _options.OnSealingFailed);
        _maintenance = new LogMaintenance(log, _budget, records.Sizes, _space, _sealer);
        _space.Count(log);
        _checkpointed = (log.BeginAddress, log.TailAddress);
    }

    /// <summary>The index leads to the sessions, unless the log is so short that reading all of it is cheaper.
    /// </summary>
    private void CopySessionsTo(ShardRecords target)
    {
        long bucketsMax = (_log.TailAddress - _log.BeginAddress) / LogBytesPerBucketRead;
        if (_log.Index.BucketsOf(KeySpace.Session)?.HasAtMost(bucketsMax) == false)
        {
            _scanner.CopyTo(target, KeySpace.Session);
            return;
        }
        RecordBuffer record = new();
        foreach (var (key, sequence) in FoundRecords.In(this, KeySpace.Session))
        {
            Invariant.Check(_records.TryRead(KeySpace.Session, key, record), "a listed record can be read");
            target.Put(new RecordStamp(KeySpace.Session, sequence, record.ExpireAtMs), key, record.Value);
        }
    }

    /// <summary>Frees what neither the newest checkpoint nor a snapshot needs. A checkpoint in progress may need more,
    /// and calls this when it ends.</summary>
    private void FreeIfDue()
    {
        _isFreeingDue |= _readers.ForgetEnded();
        _space.AreFilesHeld = _readers.HasSnapshots;
        if (!_isFreeingDue || _run is not null || _newest is not { } newest)
            return;
        _isFreeingDue = false;
        StoreFiles.DeleteOutdated(_directory, newest, _log.Generation, _readers);
        if (newest.Generation != _log.Generation)
            return;
        _log.Device.Files.DeleteBelow(newest.FirstSegment, segment => _readers.Need(_log.Directory, segment));
        // Without this, each store would keep up to a segment of dead bytes.
        if (!_readers.HasSnapshots)
            _log.Device.Files.PunchBelow(newest.FirstByte);
    }

    /// <summary>Corruption that maintenance finds must not fail the write that pays for it.</summary>
    private void PayForWrite()
    {
        _space.OnWritten(_log);
        try
        {
            if (MayMaintain)
                _maintenance.PayForWrite(_records.Counters);
        }
        catch (StorageCorruptException damage)
        {
            _damage = damage;
        }
    }

    private void DisposeRetired()
    {
        foreach (ShardLog log in _retired.Where(log => log != _run?.Log))
            log.Dispose();
        _retired.RemoveAll(log => log != _run?.Log);
    }
}
