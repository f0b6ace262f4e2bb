using System.Text;
using ShardStore.MemoryStore;
using ShardStore.Storage;

namespace ShardStore.Simulation.Nodes;

/// <summary>Stores of which one finds a damaged record when it has to write over it, and whose readers find now and
/// then that a record is on disk, and which ask for maintenance now and then. The memory engine does none of this by
/// itself.</summary>
public sealed class FragileStores(IStoreEngine stores) : IStoreEngine
{
    /// <summary>From this size on, the value of a key with a hash tag is too large to be read on a loop.</summary>
    public const int LargeValueBytes = 64;

    private readonly RecordBuffer _examined = new();

    public Action OnLargeValue { get; set; } = () => { };

    /// <summary>Receives each key that is written or deleted.</summary>
    public Action<string>? OnWrite { get; set; }

    /// <summary>Receives a store's content hash after each change.</summary>
    public Action<ulong>? OnContent { get; set; }

    /// <summary>The next write of any store meets damage.</summary>
    public bool IsArmed { get; set; }

    /// <summary>The next check of a received store finds a record that its content hash does not cover.</summary>
    public bool HasStrayRecord { get; set; }

    public Action OnMet { get; set; } = () => { };

    public Func<bool> IsOnDisk { get; set; } = () => false;

    public Func<bool> IsPartlyOnDisk { get; set; } = () => false;

    /// <summary>Keys that are on disk for certain until they are prefetched.</summary>
    public HashSet<string> ColdKeys { get; } = [];

    public Action OnPrefetched { get; set; } = () => { };

    public Func<bool> NeedsMaintenance { get; set; } = () => false;

    public Action OnMaintained { get; set; } = () => { };

    /// <summary>Supplies the scrub for a store, or null to use the store's own.</summary>
    public Func<IKeyValueStore, IScrub?> ScrubOf { get; set; } = _ => null;

    /// <summary>The stores of a process, with the chances of a run.</summary>
    public static FragileStores Of(SimulatedNode node) => new(new MemoryStoreEngine(node.Disk))
    {
        OnContent = node.OnContent,
        OnMet = () => node.World.Counters.Count("damage: met by a write"),
        IsOnDisk = () => node.World.Chance(0.1),
        IsPartlyOnDisk = () => node.World.Chance(0.3),
        OnPrefetched = () => node.World.Counters.Count("keys prefetched"),
        OnLargeValue = () => node.World.Counters.Count("large values read"),
        NeedsMaintenance = () => node.World.Chance(0.002),
        OnMaintained = () => node.World.Counters.Count("stores compacted"),
    };

    public IKeyValueStore Create(string directory) => new Store(this, directory, stores.Create(directory));

    public IKeyValueStore Open(string directory, out CheckpointState? state) =>
        new Store(this, directory, stores.Open(directory, out state));

    public bool Exists(string directory) => stores.Exists(directory);

    public void Delete(string directory) => stores.Delete(directory);

    public ISnapshotReceiver Receive(string directory) => stores.Receive(directory);

    private static bool MayBeLarge(KeySpace space, ReadOnlySpan<byte> key) =>
        space == KeySpace.User && key.StartsWith("{"u8);

    private void BeforeWrite(string directory, KeySpace space, ReadOnlySpan<byte> key)
    {
        if (space == KeySpace.User)
            OnWrite?.Invoke(Encoding.ASCII.GetString(key));
        if (!IsArmed)
            return;
        IsArmed = false;
        OnMet();
        throw new StorageCorruptException(directory, 0, "a record with a valid checksum");
    }

    private sealed class Reader(FragileStores owner, IStoreReader reader) : IStoreReader
    {
        public bool IsClosed => reader.IsClosed;

        public StoreRead TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into, bool mayWait)
        {
            var read = !mayWait && IsOnDisk(space, key) ? StoreRead.Slow : reader.TryRead(space, key, into, mayWait);
            if (read != StoreRead.Found || !MayBeLarge(space, key) || into.Length < LargeValueBytes)
                return read;
            if (mayWait)
                owner.OnLargeValue();
            return mayWait ? read : StoreRead.Slow;
        }

        public bool IsSlow(KeySpace space, ReadOnlySpan<byte> key) => MayBeLarge(space, key)
            ? TryRead(space, key, owner._examined, mayWait: false) == StoreRead.Slow
            : IsOnDisk(space, key) || reader.IsSlow(space, key);

        public bool IsOnDisk(KeySpace space, ReadOnlySpan<byte> key) =>
            owner.IsOnDisk() || (owner.ColdKeys.Count > 0 && owner.ColdKeys.Contains(Encoding.ASCII.GetString(key)));

        public void Prefetch(KeySpace space, ReadOnlySpan<byte> key)
        {
            owner.ColdKeys.Remove(Encoding.ASCII.GetString(key));
            owner.OnPrefetched();
        }

        public void Dispose() => reader.Dispose();
    }

    /// <summary>Each step leaves something for a checkpoint to reclaim.</summary>
    private sealed class Compaction(FragileStores owner) : IStoreMaintenance
    {
        private bool _hasWork;
        private int? _purgeStepsLeft;

        public long UncheckpointedBytes => 0;
        public long ReclaimableBytes { get; set; }
        public bool IsEvicting => false;

        public void Tick(long nowMs) => _hasWork |= owner.NeedsMaintenance();

        public bool HasWork(bool isIdle) => _hasWork;

        public void RunStep(bool isIdle)
        {
            _hasWork = false;
            ReclaimableBytes += 4 << 10;
            owner.OnMaintained();
        }

        public void BeginPurge() => _purgeStepsLeft = 100;

        public PurgeStage PollPurge()
        {
            if (_purgeStepsLeft == 0 && ReclaimableBytes == 0)
                _purgeStepsLeft = null;
            return _purgeStepsLeft switch
            {
                null => PurgeStage.Done,
                0 => PurgeStage.AwaitsCheckpoint,
                _ => PurgeStage.Rewriting,
            };
        }

        public long RunPurgeStep()
        {
            _purgeStepsLeft = Math.Max(0, _purgeStepsLeft!.Value - 1);
            return ReclaimableBytes += 1;
        }

        public void ExpectRecords(long records)
        {
        }

        public void FlushFullPages()
        {
        }
    }

    private sealed class Store(FragileStores owner, string directory, IKeyValueStore store) : IKeyValueStore
    {
        private readonly Compaction _compaction = new(owner);

        public DeletionHistory Deletions => store.Deletions;
        public long KeyCount => store.KeyCount;
        public long ExpiringCount => store.ExpiringCount;
        public long LiveBytes => store.LiveBytes;
        public long DiskBytes => store.DiskBytes;
        public ulong ContentHash => store.ContentHash;
        public StorageCorruptException? Damage => store.Damage;
        public long EarliestExpiryMs => store.EarliestExpiryMs;
        public bool IsInMemory => owner.ColdKeys.Count == 0 && !owner.IsPartlyOnDisk();
        public IStoreMaintenance Maintenance => _compaction;

        public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into) =>
            store.TryRead(space, key, into);

        public long[]? MeasureDatabases() => store.MeasureDatabases();

        public IStoreReader OpenReader() => new Reader(owner, store.OpenReader());

        public void Put(
            KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
        {
            owner.BeforeWrite(directory, space, key);
            store.Put(space, key, value, expireAtMs, sequence);
            owner.OnContent?.Invoke(store.ContentHash);
        }

        public bool Delete(KeySpace space, ReadOnlySpan<byte> key, ulong sequence)
        {
            owner.BeforeWrite(directory, space, key);
            var isDeleted = store.Delete(space, key, sequence);
            owner.OnContent?.Invoke(store.ContentHash);
            return isDeleted;
        }

        public void Clear(ulong sequence) => store.Clear(sequence);

        public ulong ComputeContentHash() => store.ComputeContentHash();

        public ulong Scan(ulong cursor, int recordsMax, IRecordVisitor visitor) =>
            store.Scan(cursor, recordsMax, visitor);

        public ulong ScanStored(ulong cursor, int recordsMax, IRecordVisitor visitor)
        {
            if (owner.HasStrayRecord)
                visitor.Visit(KeySpace.User, "stray"u8, [], 0, 1);
            owner.HasStrayRecord = false;
            return Scan(cursor, recordsMax, visitor);
        }

        public KeyCursor ScanKeys(KeyCursor cursor, int keysMax, IRecordVisitor visitor) =>
            store.ScanKeys(cursor, keysMax, visitor);

        public bool FindExpired(long nowMs, int keysMax, IRecordVisitor visitor) =>
            store.FindExpired(nowMs, keysMax, visitor);

        public bool TryBeginCheckpoint(CheckpointState state)
        {
            _compaction.ReclaimableBytes = 0;
            return store.TryBeginCheckpoint(state);
        }

        public CheckpointState? PollCheckpoint() => store.PollCheckpoint();

        public ISnapshotSource? OpenSnapshot() => store.OpenSnapshot();

        public IScrub? OpenScrub() => owner.ScrubOf(this) ?? store.OpenScrub();

        public void Dispose() => store.Dispose();
    }
}
