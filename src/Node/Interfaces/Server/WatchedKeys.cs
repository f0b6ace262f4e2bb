using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>A key and the version it had when WATCH saw it; 0 = it did not exist.</summary>
public sealed record WatchedKey(byte[] Key, KeyVersion Version);

/// <summary>The keys that one transaction watches, in the order of their arrival. A key that is watched again keeps its
/// first version, as in Redis. Owned by the connection's loop.</summary>
public sealed class WatchedKeys
{
    /// <summary>Up to this many keys are searched without an index.</summary>
    private const int SearchedMax = 8;

    /// <summary>The record, the array's header, and the slots in a list and an index that have just doubled.</summary>
    private const int EntryBytes = 128;

    private readonly List<WatchedKey> _keys = [];
    private HashSet<WatchedKey>? _index;

    public IReadOnlyList<WatchedKey> All => _keys;

    public long MemoryBytes { get; private set; }

    public void Add(WatchedKey watch)
    {
        if (_index is null && _keys.Count > SearchedMax)
            _index = new(_keys, SameKey.Instance);
        if (!(_index?.Add(watch) ?? !_keys.Contains(watch, SameKey.Instance)))
            return;
        _keys.Add(watch);
        MemoryBytes += EntryBytes + watch.Key.Length;
    }

    /// <summary>Takes back the keys that a refused WATCH has added.</summary>
    public void Truncate(int count)
    {
        foreach (var watch in _keys.Skip(count))
            MemoryBytes -= EntryBytes + watch.Key.Length;
        _keys.RemoveRange(count, _keys.Count - count);
        _keys.TrimExcess();
        _index = null;
    }

    private sealed class SameKey : IEqualityComparer<WatchedKey>
    {
        public static readonly SameKey Instance = new();

        private readonly KeyComparer _bytes = new();

        public bool Equals(WatchedKey? x, WatchedKey? y) =>
            x!.Version.Database == y!.Version.Database && _bytes.Equals(x.Key, y.Key);

        public int GetHashCode(WatchedKey watch) => _bytes.GetHashCode(watch.Key) + watch.Version.Database;
    }
}
