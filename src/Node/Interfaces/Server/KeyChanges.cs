using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Eviction;
using ShardStore.Node.Interfaces.Server.Blocking;
using ShardStore.Node.Interfaces.Server.Tracking;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>Reports changed keys to blocked clients, client-side caches and eviction. Thread-safe.</summary>
internal sealed class KeyChanges(IClusterView cluster, BlockedClients blocked, KeyUses? uses) : IKeyWatcher
{
    private ShardMap _seenMap = ShardMap.Empty;
    private int _seenLed;

    public TrackingTable Tracking { get; } = new(cluster);

    public void OnWritten(int database, ReadOnlySpan<byte> key, KeyType type) =>
        OnWritten(database, key, type, writer: 0);

    public void OnDeleted(int database, ReadOnlySpan<byte> key) => OnDeleted(database, key, writer: 0);

    public void Prefetch(int database, ReadOnlySpan<byte> key) => uses?.Prefetch(database, key);

    public IKeyWatcher OnBehalfOf(long writer) => writer == 0 ? this : new WriterChanges(this, writer);

    public void OnCleared()
    {
        blocked.OnCleared();
        Tracking.InvalidateAll();
        uses?.OnCleared();
    }

    public void OnSwapped(int one, int other) => uses?.OnSwapped(one, other);

    /// <summary>Another node reports a key that a client of the standalone port has asked it about.</summary>
    public void OnRemoteChange(ReadOnlySpan<byte> key, long writer)
    {
        blocked.OnRemoteChange(key);
        Tracking.OnChanged(key, isRemote: true, writer);
    }

    /// <summary>Reports of another node may have been lost.</summary>
    public void OnRemoteLoss()
    {
        blocked.WakeForwarded();
        InvalidateClients();
    }

    /// <summary>A shard's new leader does not know what clients have cached. Called regularly on one loop.</summary>
    public void FollowLeaders()
    {
        blocked.FollowLeaders();
        var (map, led) = (cluster.Map, cluster.LedShards.Length);
        if (led != _seenLed || (map != _seenMap && !map.Shards.SequenceEqual(_seenMap.Shards, IsSamePlacement)))
            InvalidateClients();
        (_seenMap, _seenLed) = (map, led);
        foreach (var client in Tracking.Clients)
            client.RepeatFlush();
    }

    private static bool IsSamePlacement(ShardEntry one, ShardEntry other) =>
        (one.Id, one.LeaderTerm) == (other.Id, other.LeaderTerm)
        && one.Replicas.SequenceEqual(other.Replicas, static (left, right) => left.ReplicaId == right.ReplicaId);

    private void InvalidateClients()
    {
        foreach (var client in Tracking.Clients)
            client.InvalidateAll();
    }

    private void OnWritten(int database, ReadOnlySpan<byte> key, KeyType type, long writer)
    {
        blocked.OnWritten(database, key, type);
        Tracking.OnChanged(key, isRemote: false, writer);
        uses?.OnWritten(database, key);
    }

    private void OnDeleted(int database, ReadOnlySpan<byte> key, long writer)
    {
        blocked.OnDeleted(database, key);
        Tracking.OnChanged(key, isRemote: false, writer);
        uses?.OnDeleted(database, key);
    }

    private sealed class WriterChanges(KeyChanges changes, long writer) : IKeyWatcher
    {
        public void OnWritten(int database, ReadOnlySpan<byte> key, KeyType type) =>
            changes.OnWritten(database, key, type, writer);

        public void OnDeleted(int database, ReadOnlySpan<byte> key) => changes.OnDeleted(database, key, writer);

        public void OnCleared() => changes.OnCleared();

        public void OnSwapped(int one, int other) => changes.OnSwapped(one, other);
    }
}
