using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Chooses the node to which a shard's requests are forwarded. A node without a replica hears of a new leader
/// only through the cluster metadata, so it follows redirects until then. Owned by a loop.</summary>
internal sealed class LeaderFinder(Gateway gateway)
{
    private readonly Dictionary<int, (int Node, ulong Term)> _redirects = [];
    private readonly Dictionary<int, bool> _isReachable = [];

    /// <summary>Between two calls, each shard gets the same answer, which keeps its requests in order.</summary>
    public void Refresh() => _isReachable.Clear();

    /// <summary>Returns 0 if no replica can be reached. A follower holds a request until it knows the leader.</summary>
    public int NodeFor(ShardEntry shard)
    {
        var leader = _redirects.Count > 0 && _redirects.TryGetValue(shard.Id, out var redirect)
            && redirect.Term == shard.LeaderTerm ? redirect.Node : shard.LeaderNode;
        if (leader != 0 && IsReachable(leader))
            return leader;
        foreach (var replica in shard.Replicas)
        {
            if (IsReachable(replica.Node))
                return replica.Node;
        }
        return 0;
    }

    /// <summary>Takes the outcome of an attempt that has to be repeated.</summary>
    public void Learn(int shardId, RequestOutcome outcome)
    {
        if (outcome is RequestOutcome.NotLeader redirect && gateway.Cluster.Map.Shard(shardId) is { } shard)
            _redirects[shardId] = (redirect.Leader.Number, shard.LeaderTerm);
        else if (outcome != RequestOutcome.Skipped && outcome != RequestOutcome.Unknown)
            _redirects.Remove(shardId);
    }

    public bool IsReachable(int node)
    {
        if (!_isReachable.TryGetValue(node, out var isReachable))
            _isReachable[node] = isReachable = gateway.Messenger.IsConnected(node) && !gateway.Cluster.IsDown(node);
        return isReachable;
    }
}
