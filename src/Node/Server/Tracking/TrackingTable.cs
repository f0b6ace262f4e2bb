using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardStore.Engine;
using ShardStore.Node.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Server.Tracking;

/// <summary>How this node learned that a key has changed.</summary>
internal enum ChangeSource
{
    Leader,
    Follower,
    OtherNode,
}

/// <summary>A client that caches keys, or another node that has such clients. Called on any thread.</summary>
internal interface IKeyListener
{
    bool IsActive { get; }

    /// <summary>Whether a change under one of its prefixes concerns it. Every replica sees each change.</summary>
    bool Wants(ChangeSource source, ReadOnlySpan<byte> key);

    void Invalidate(ReadOnlySpan<byte> key);

    void InvalidateAll();
}

/// <summary>Who must hear of changes to which keys. A key is tracked before it is read and reported after it is
/// written, so no change can fall in between. It is reported once, and a prefix every time. Thread-safe.</summary>
internal sealed class TrackingTable(IClusterView cluster)
{
    /// <summary>Beyond this, all keys are invalidated and the table starts again.</summary>
    private const long BytesMax = 64 << 20;
    private const int EntryBytes = 96;

    private readonly Lock _gate = new();
    private Dictionary<byte[], IKeyListener[]> _keys = new(new KeyComparer());
    private ImmutableHashSet<IKeyListener> _listeners = [];
    private volatile (byte[] Prefix, IKeyListener Listener)[] _prefixes = [];
    private long _bytes;

    public int KeyCount => _keys.Count;

    public IEnumerable<ClientTracking> Clients => _listeners.OfType<ClientTracking>();

    /// <summary>Adds a listener, or replaces its prefixes.</summary>
    public void Set(IKeyListener listener, IEnumerable<byte[]> prefixes)
    {
        lock (_gate)
        {
            _listeners = _listeners.Add(listener);
            _prefixes =
                [.. _prefixes.Where(each => each.Listener != listener), .. prefixes.Select(each => (each, listener))];
        }
    }

    public void Remove(IKeyListener listener)
    {
        lock (_gate)
        {
            Set(listener, []);
            if ((_listeners = _listeners.Remove(listener)).IsEmpty)
                ForgetKeys();
        }
    }

    public void Track(ReadOnlySpan<byte> key, IKeyListener listener)
    {
        lock (_gate)
        {
            ref var listeners = ref CollectionsMarshal.GetValueRefOrAddDefault(
                _keys.GetAlternateLookup<ReadOnlySpan<byte>>(), key, out _);
            if (listeners is not null && Array.IndexOf(listeners, listener) >= 0)
                return;
            var before = listeners is null ? 0 : BytesOf(key, listeners);
            listeners = [.. Array.FindAll(listeners ?? [], static each => each.IsActive), listener];
            if ((_bytes += BytesOf(key, listeners) - before) <= BytesMax)
                return;
            ForgetKeys();
        }
        InvalidateAll();
    }

    public void OnChanged(ReadOnlySpan<byte> key, bool isRemote)
    {
        if (Volatile.Read(ref _bytes) > 0)
        {
            foreach (var listener in Take(key))
                listener.Invalidate(key);
        }
        foreach (var (prefix, listener) in _prefixes)
        {
            if (key.StartsWith(prefix) && listener.Wants(isRemote ? ChangeSource.OtherNode : RoleFor(key), key))
                listener.Invalidate(key);
        }
    }

    public void InvalidateAll()
    {
        foreach (var listener in _listeners)
            listener.InvalidateAll();
    }

    private static long BytesOf(ReadOnlySpan<byte> key, IKeyListener[] listeners) =>
        EntryBytes + key.Length + (nint.Size * listeners.Length);

    private ChangeSource RoleFor(ReadOnlySpan<byte> key) =>
        cluster.LedShards.BinarySearch(cluster.Map.ShardOfSlot(HashSlot.Of(key))?.Id ?? 0) >= 0
            ? ChangeSource.Leader : ChangeSource.Follower;

    private IKeyListener[] Take(ReadOnlySpan<byte> key)
    {
        lock (_gate)
        {
            if (!_keys.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(key, out _, out var listeners))
                return [];
            _bytes -= BytesOf(key, listeners);
            return listeners;
        }
    }

    private void ForgetKeys() => (_keys, _bytes) = (new(_keys.Comparer), 0);
}
