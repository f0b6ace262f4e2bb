using ShardStore.Storage;

namespace ShardStore.Tests.Fakes;

/// <summary>The smallest store: records in a list whose places never change, found by a dictionary.</summary>
internal sealed class DictionaryStore : IKeyValueStore
{
    private const int RecordBytes = 64;

    private readonly Dictionary<string, int> _places = new(StringComparer.Ordinal);
    private readonly List<Entry?> _records = [];

    private sealed record Entry(KeySpace Space, byte[] Key, byte[] Value, long ExpireAtMs, ulong Sequence);

    public DeletionHistory Deletions { get; } = new();
    public long KeyCount => Live.LongCount(entry => entry.Space.Kind == KeySpace.User);
    public long ExpiringCount => Live.LongCount(entry => entry.Space.Kind == KeySpace.User && entry.ExpireAtMs != 0);
    public long LiveBytes { get; private set; }
    public long DiskBytes => 0;
    public ulong ContentHash => ComputeContentHash();
    public long EarliestExpiryMs => 0;
    public bool IsInMemory => true;
    public IStoreMaintenance? Maintenance => null;

    /// <summary>The bytes of values that were read or written, plus a fixed amount for each access.</summary>
    public long TouchedBytes { get; private set; }

    public long ScanCount { get; private set; }

    private IEnumerable<Entry> Live => _records.Where(entry => entry != null)!;

    public bool TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into)
    {
        if (!_places.TryGetValue(Name(space, key), out var place))
            return false;
        var entry = _records[place]!;
        into.Fill(entry.Value, entry.ExpireAtMs, entry.Sequence);
        TouchedBytes += RecordBytes + into.Length;
        return true;
    }

    public IStoreReader OpenReader() => new OwnerOnly();

    public void Put(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        var entry = new Entry(space, key.ToArray(), value.ToArray(), expireAtMs, sequence);
        var name = Name(space, key);
        LiveBytes += key.Length + value.Length;
        TouchedBytes += RecordBytes + value.Length;
        if (_places.TryGetValue(name, out var place))
        {
            LiveBytes -= key.Length + _records[place]!.Value.Length;
            Assert.True(RecordTag.VersionOf(_records[place]!.Sequence) <= RecordTag.VersionOf(sequence));
            _records[place] = entry;
            return;
        }
        _places[name] = _records.Count;
        _records.Add(entry);
    }

    public bool Delete(KeySpace space, ReadOnlySpan<byte> key, ulong sequence)
    {
        if (!_places.Remove(Name(space, key), out var place))
            return false;
        LiveBytes -= key.Length + _records[place]!.Value.Length;
        TouchedBytes += RecordBytes;
        _records[place] = null;
        return true;
    }

    public void Clear(ulong sequence)
    {
        foreach (var entry in Live.Where(entry => entry.Space != KeySpace.Session).ToList())
            Delete(entry.Space, entry.Key, sequence);
    }

    public ulong ComputeContentHash()
    {
        ulong sum = 0;
        foreach (var entry in Live)
        {
            var hash = 14695981039346656037UL ^ (ulong)entry.Space;
            foreach (var b in entry.Key.Concat(entry.Value))
                hash = (hash ^ b) * 1099511628211UL;
            sum += (hash ^ (ulong)entry.ExpireAtMs ^ (entry.Sequence << 7)) * 1099511628211UL;
        }
        return sum;
    }

    public ulong Scan(ulong cursor, int recordsMax, IRecordVisitor visitor)
    {
        ScanCount++;
        var visited = 0;
        for (var place = (int)cursor; place < _records.Count; place++)
        {
            if (_records[place] is not { } entry)
                continue;
            if (visited++ == recordsMax)
                return (ulong)place;
            visitor.Visit(entry.Space, entry.Key, entry.Value, entry.ExpireAtMs, entry.Sequence);
        }
        return 0;
    }

    public KeyCursor ScanKeys(KeyCursor cursor, int keysMax, IRecordVisitor visitor) =>
        new(Scan(cursor.Position, keysMax, visitor));

    public bool FindExpired(long nowMs, int keysMax, IRecordVisitor visitor)
    {
        var expired = Live.Where(entry => entry.ExpireAtMs != 0 && entry.ExpireAtMs <= nowMs).ToList();
        foreach (var entry in expired.Take(keysMax))
            visitor.Visit(entry.Space, entry.Key, [], entry.ExpireAtMs, entry.Sequence);
        return expired.Count > keysMax;
    }

    public bool TryBeginCheckpoint(CheckpointState state) => false;
    public CheckpointState? PollCheckpoint() => null;
    public ISnapshotSource? OpenSnapshot() => null;
    public IScrub? OpenScrub() => null;
    public StorageCorruptException? Damage => null;

    public void Dispose() => _records.Clear();

    private sealed class OwnerOnly : IStoreReader
    {
        public bool IsClosed => false;

        public StoreRead TryRead(KeySpace space, ReadOnlySpan<byte> key, RecordBuffer into, bool mayWait) =>
            StoreRead.Unsure;

        public bool IsSlow(KeySpace space, ReadOnlySpan<byte> key) => false;

        public bool IsOnDisk(KeySpace space, ReadOnlySpan<byte> key) => false;

        public void Prefetch(KeySpace space, ReadOnlySpan<byte> key)
        {
        }

        public void Dispose()
        {
        }
    }

    private static string Name(KeySpace space, ReadOnlySpan<byte> key) => (char)space + Convert.ToHexString(key);
}
