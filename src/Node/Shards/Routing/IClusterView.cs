using System.Collections.Immutable;

namespace ShardStore.Node.Shards.Routing;

/// <summary>What the RESP front knows about the cluster. Both are immutable snapshots that are replaced as a whole;
/// callers read each once per request.</summary>
public interface IClusterView
{
    ShardMap Map { get; }

    /// <summary>This node's number in the map.</summary>
    int SelfNode { get; }

    /// <summary>Shards this node leads now, sorted by id: what KEYS, SCAN, DBSIZE and FLUSHALL cover.</summary>
    ImmutableArray<int> LedShards { get; }

    /// <summary>Shards this node led within that time and may not lead now.</summary>
    IEnumerable<int> LedWithin(TimeSpan time) => [];

    /// <summary>Another node was not heard of for too long.</summary>
    bool IsDown(int node) => false;

    /// <summary>Whether clients may be redirected to a node. A crash is noticed at once, long before the node counts as
    /// down.</summary>
    bool IsReachable(int node) => !IsDown(node);

    /// <summary>The shard's only replica is on this node, which has not opened it yet.</summary>
    bool IsLoading(int shard) => false;

    /// <summary>The share of this node's replicas that are open, while any shard <see cref="IsLoading"/>.</summary>
    double? LoadedShare => null;

    /// <summary>Frames exchanged with other nodes so far.</summary>
    (long Sent, long Received) PeerMessages => (0, 0);
}

/// <summary>The cluster as clients see it that came over TLS: each node at its port for them, or at 0 when it has none,
/// as Redis tells it.</summary>
internal sealed class SecureClusterView(IClusterView cluster) : IClusterView
{
    public ShardMap Map => cluster.Map.Secure;

    public int SelfNode => cluster.SelfNode;

    public ImmutableArray<int> LedShards => cluster.LedShards;

    public (long Sent, long Received) PeerMessages => cluster.PeerMessages;

    public IEnumerable<int> LedWithin(TimeSpan time) => cluster.LedWithin(time);

    public double? LoadedShare => cluster.LoadedShare;

    public bool IsLoading(int shard) => cluster.IsLoading(shard);

    public bool IsDown(int node) => cluster.IsDown(node);

    public bool IsReachable(int node) => cluster.IsReachable(node);
}
