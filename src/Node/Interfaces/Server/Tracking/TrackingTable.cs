using System.Collections.Immutable;
using System.Runtime.InteropServices;
using ShardStore.Engine;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Tracking;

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

    /// <summary>Whether the change may be that of a client with NOLOOP. The key then stays tracked, because a read may
    /// have followed the write in the same pipeline.</summary>
    bool KeepsTracking(ChangeSource source, long writer);

    void Invalidate(ReadOnlySpan<byte> key, ChangeSource source, long writer);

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

    public IEnumerable<ClientTracking> Clients => _listeners.IsEmpty ? [] : _listeners.OfType<ClientTracking>();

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

    public void OnChanged(ReadOnlySpan<byte> key, bool isRemote, long writer)
    {
        if (Volatile.Read(ref _bytes) > 0)
            InvalidateReaders(key, isRemote, writer);
        foreach (var (prefix, listener) in _prefixes)
        {
            if (key.StartsWith(prefix) && SourceOf(key, isRemote) is var source && listener.Wants(source, key))
                listener.Invalidate(key, source, writer);
        }
    }

    public void InvalidateAll()
    {
        foreach (var listener in _listeners)
            listener.InvalidateAll();
    }

    private static long BytesOf(ReadOnlySpan<byte> key, IKeyListener[] listeners) =>
        EntryBytes + key.Length + (nint.Size * listeners.Length);

    private ChangeSource SourceOf(ReadOnlySpan<byte> key, bool isRemote) => isRemote ? ChangeSource.OtherNode
        : cluster.LedShards.BinarySearch(cluster.Map.ShardOfSlot(HashSlot.Of(key))?.Id ?? 0) >= 0
            ? ChangeSource.Leader : ChangeSource.Follower;

    private void InvalidateReaders(ReadOnlySpan<byte> key, bool isRemote, long writer)
    {
        IKeyListener[]? listeners;
        ChangeSource source;
        lock (_gate)
        {
            if (!_keys.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(key, out var stored, out listeners))
                return;
            source = SourceOf(key, isRemote);
            IKeyListener[] kept = [];
            foreach (var listener in listeners)
                kept = listener.KeepsTracking(source, writer) ? [.. kept, listener] : kept;
            _bytes += (kept.Length > 0 ? BytesOf(key, _keys[stored] = kept) : 0) - BytesOf(key, listeners);
        }
        foreach (var listener in listeners)
            listener.Invalidate(key, source, writer);
    }

    private void ForgetKeys() => (_keys, _bytes) = (new(_keys.Comparer), 0);
}
