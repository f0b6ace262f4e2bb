using System.Text;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>The keys of all partitions of the change streams, and the sizes of those that a replica holds. A stream has
/// its own limit, so its size does not count toward maxmemory or a quota, where it would displace the keys that it
/// describes. Used by whichever thread uses the store, unless a member says otherwise.</summary>
public sealed class Destinations
{
    /// <summary>The limit of a stream does not cover its groups. They count as data beyond this multiple of it.
    /// </summary>
    private const int ExemptLimits = 8;

    private const int KeyBytesMax = 128;

    /// <summary>The smallest page is more than this many times as long as its key.</summary>
    private const int PageBytesPerKeyByte = 11;

    /// <summary>A store that shrinks by this much may have dropped a reply, which must then no longer be exempt.
    /// </summary>
    private const int LargeReplyBytes = 16 << 10;

    private readonly IKeyValueStore _store;
    private readonly RecordBuffer _head = new();
    private readonly long[] _bytesOfDatabase = new long[Databases.CountMax];
    private readonly List<Destination> _changed = [];
    private volatile Dictionary<string, Destination[]> _byKey = new(StringComparer.Ordinal);
    private Destination[] _all = [];

    /// <summary>A bit for each database that the current command has swapped.</summary>
    private ulong _swapped;

    /// <summary>Is odd while the sizes may lag behind the store.</summary>
    private int _generation;

    private volatile long[]? _lastMeasured;
    private long _bytes;
    private (int Generation, long AbandonedBytes, long LiveBytes, long Bytes) _overhead;

    internal Destinations(IKeyValueStore store) => _store = store;

    /// <summary>Whether the key belongs to a stream, which may have been deleted. Any thread.</summary>
    public bool Contains(int database, ReadOnlySpan<byte> key) => Find(database, key) is not null;

    /// <summary>Whether more data in the key would not count. Any thread.</summary>
    public bool HasRoomIn(int database, ReadOnlySpan<byte> key) =>
        Find(database, key) is { } destination && destination.Bytes < destination.BytesMax;

    /// <summary>Like <see cref="IKeyValueStore.MeasureDatabases"/>, but without the streams. While a stream is being
    /// written, it returns the previous result. Any thread.</summary>
    public long[]? MeasureOtherKeys()
    {
        var generation = Volatile.Read(ref _generation);
        if (_store.MeasureDatabases() is not { } bytes)
            return null;
        for (var database = 0; database < bytes.Length; database++)
            bytes[database] = Math.Max(0, bytes[database] - _bytesOfDatabase[database]);
        Interlocked.MemoryBarrier();
        return generation % 2 == 0 && generation == _generation ? _lastMeasured = bytes : _lastMeasured;
    }

    /// <summary>Such a key is neither captured nor evicted.</summary>
    internal bool IsAppendedTo(int database, ReadOnlySpan<byte> key) => Find(database, key) is { IsRetired: false };

    internal void Define(IEnumerable<ChangeDefinition> definitions)
    {
        BeginChange();
        _all =
        [
            .. definitions.SelectMany(definition => Enumerable.Range(0, definition.Partitions), (definition, i) =>
                    (Definition: definition, Place: (definition.DestinationDatabase(), definition.DestinationOf(i))))
                .GroupBy(each => each.Place, each => each.Definition, (place, same) => new Destination(place, same)),
        ];
        _byKey = _all.GroupBy(each => each.Name).ToDictionary(g => g.Key, g => g.ToArray(), StringComparer.Ordinal);
        _changed.Clear();
        Array.Clear(_bytesOfDatabase);
        _bytes = 0;
        BeforeChangeOfAll();
    }

    internal void BeforeChange(int database, ReadOnlySpan<byte> key)
    {
        if (Find(database, key) is { } destination)
            Note(destination);
    }

    internal void BeforeChangeOfAll() => Array.ForEach(_all, Note);

    internal void OnSwapped(int one, int other) => _swapped |= (1UL << one) | (1UL << other);

    /// <summary>Moves the streams that a command has swapped back to their databases, where their consumers and access
    /// rules expect them. It waits for the end of the command, because a transaction across shards has computed its
    /// later writes from a plain swap.</summary>
    internal void UndoSwaps(Keyspace keys)
    {
        if (_swapped == 0)
            return;
        foreach (var destination in _all.Where(each => each.IsResilient && IsSwapped(each.Database)))
        {
            foreach (var database in Enumerable.Range(0, Databases.CountMax).Where(IsSwapped))
            {
                if (!Contains(database, destination.Key) && HoldsStream(keys.Buffer, database, destination.Key))
                    MoveBack(keys, database, destination);
            }
        }
        _swapped = 0;
    }

    /// <summary>Measures the keys that have changed. All writes must have reached the store.</summary>
    internal void Settle()
    {
        if (_generation % 2 == 0)
            return;
        foreach (var destination in _changed)
        {
            var bytes = HoldsStream(_store, destination.Database, destination.Key)
                ? Math.Min(destination.Key.Length + _head.StoredBytes, destination.BytesMax) : 0;
            _bytesOfDatabase[destination.Database] += bytes - destination.Bytes;
            _bytes += bytes - destination.Bytes;
            (destination.Bytes, destination.IsChanged) = (bytes, false);
        }
        _changed.Clear();
        _head.Release();
        Interlocked.Increment(ref _generation);
    }

    /// <summary>The size of the streams in the store, after <see cref="Settle"/>. The size of a collection leaves out
    /// the keys of its pages, whose number is not stored, and the replies to XREADGROUP that sessions keep for a retry.
    /// They are therefore taken from the bytes that nothing else explains, which also exempts other replies and the
    /// page keys of other collections, about 2% of those.</summary>
    internal long StoredBytes(long abandonedBytes, long outboxBytes)
    {
        if (_bytes == 0)
            return 0;
        var liveBytes = _store.LiveBytes - outboxBytes;
        if ((_overhead.Generation, _overhead.AbandonedBytes) != (_generation, abandonedBytes)
            || liveBytes < _overhead.LiveBytes - LargeReplyBytes)
        {
            var bytes = _store.MeasureDatabases() is { } databases
                ? Math.Clamp(liveBytes - abandonedBytes - databases.Sum(), 0, ExemptLimits * _bytes)
                : _bytes / PageBytesPerKeyByte;
            _overhead = (_generation, abandonedBytes, liveBytes, bytes);
        }
        return _bytes + _overhead.Bytes;
    }

    private bool IsSwapped(int database) => (_swapped >> database & 1) != 0;

    /// <summary>The stream's head must have been read last. If the swap has put another key in its place, the stream
    /// is deleted, as if that key had overwritten it.</summary>
    private void MoveBack(Keyspace keys, int from, Destination destination)
    {
        var (home, key) = (Databases.KeysOf(destination.Database), destination.Key);
        if (keys.Buffer.TryReadHead(home, key, keys.Record))
            keys.Abandon(key, _head);
        else
            keys.Buffer.Put(home, key, _head.Value, _head.ExpireAtMs, RecordTag.Raise(_head.Sequence, keys.Version));
        keys.Buffer.Delete(Databases.KeysOf(from), key, keys.Version);
    }

    private bool HoldsStream(IRecordReader records, int database, ReadOnlySpan<byte> key) =>
        _head.TryRead(records, Databases.KeysOf(database), key, ValueRange.None) && _head.Type == KeyType.Stream
        && Collection.TreeCountOf(_head.Value) > StreamPositions.TreeIndex;

    private void Note(Destination destination)
    {
        if (destination.IsChanged)
            return;
        BeginChange();
        destination.IsChanged = true;
        _changed.Add(destination);
    }

    private void BeginChange() => Interlocked.Or(ref _generation, 1);

    private Destination? Find(int database, ReadOnlySpan<byte> key)
    {
        if (!key.StartsWith("changes:"u8) || key.Length > KeyBytesMax)
            return null;
        Span<char> name = stackalloc char[key.Length];
        Encoding.Latin1.GetChars(key, name);
        _byKey.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out var named);
        foreach (var destination in named.AsSpan())
        {
            if (destination.Database == database)
                return destination;
        }
        return null;
    }

    /// <summary>A new stream may have the key of a deleted one, so there may be several definitions.</summary>
    private sealed class Destination((int Database, string Name) place, IEnumerable<ChangeDefinition> definitions)
    {
        public int Database { get; } = place.Database;
        public string Name { get; } = place.Name;
        public byte[] Key { get; } = Encoding.UTF8.GetBytes(place.Name);
        public long BytesMax { get; } = ExemptLimits * definitions.Max(each => each.PartitionBytesMax);
        public bool IsRetired { get; } = definitions.All(each => each.RetiredId != 0);
        public bool IsResilient { get; } = definitions.Any(each => each.IsResilient);
        public long Bytes { get; set; }
        public bool IsChanged { get; set; }
    }
}
