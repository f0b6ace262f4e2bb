using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.Eviction;
using ShardStore.Node.Routing;
using ShardStore.Node.Server.Blocking;
using ShardStore.Node.Server.Tracking;

namespace ShardStore.Node.Server;

/// <summary>Reports changed keys to blocked clients, client-side caches and eviction. Thread-safe.</summary>
internal sealed class KeyChanges(IClusterView cluster, BlockedClients blocked, KeyUses? uses) : IKeyWatcher
{
    private ShardMap _seenMap = ShardMap.Empty;
    private int _seenLed;

    public TrackingTable Tracking { get; } = new(cluster);

    public void OnWritten(int database, ReadOnlySpan<byte> key, KeyType type)
    {
        blocked.OnWritten(database, key, type);
        Tracking.OnChanged(key, isRemote: false);
        uses?.OnWritten(key);
    }

    public void OnDeleted(int database, ReadOnlySpan<byte> key)
    {
        blocked.OnDeleted(database, key);
        Tracking.OnChanged(key, isRemote: false);
        uses?.OnDeleted(key);
    }

    public void OnCleared()
    {
        blocked.OnCleared();
        Tracking.InvalidateAll();
    }

    /// <summary>Another node reports a key that a client of the standalone port has asked it about.</summary>
    public void OnRemoteChange(ReadOnlySpan<byte> key)
    {
        blocked.OnRemoteChange(key);
        Tracking.OnChanged(key, isRemote: true);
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
}
