using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Sends reads to a follower on another node of this zone if the leader is outside the zone. That node serves
/// them with its own <see cref="ReplicaReads"/>, or returns them unanswered. Owned by a loop.</summary>
internal sealed class ZoneFollowers(Gateway gateway, LeaderFinder leaders)
{
    private readonly HashSet<int> _shardsOnLeader = [];
    private ImmutableArray<NodeEntry> _nodes;
    private HashSet<int> _zone = [];

    /// <summary>Takes all requests for a shard or none, because a follower's reply could be older than the leader's
    /// reply to an earlier request.</summary>
    public void Redirect(Span<Attempt> batch, ShardMap map)
    {
        if (!HasNeighbors(map) || gateway.Accesses.CountsReads || !Features.QuorumReads.IsEnabledAt(map.Level))
            return;
        _shardsOnLeader.Clear();
        foreach (ref var attempt in batch)
        {
            if (!ReplicaReads.IsSimple(attempt.Request))
                _shardsOnLeader.Add(attempt.Request.ShardId);
        }
        foreach (ref var attempt in batch)
        {
            if (attempt.Node != 0 && !_zone.Contains(attempt.Node) && !_shardsOnLeader.Contains(attempt.Shard!.Id)
                && NeighborWith(attempt.Shard) is not 0 and var neighbor)
                (attempt.Node, attempt.Request.Forwarding.IsForFollower) = (neighbor, true);
        }
    }

    /// <summary>Whether there are other nodes both inside and outside this zone.</summary>
    private bool HasNeighbors(ShardMap map)
    {
        if (_nodes != map.Nodes)
            FindZone(map);
        return _zone.Count > 1 && _zone.Count < _nodes.Length;
    }

    private void FindZone(ShardMap map)
    {
        var own = map.Node(gateway.Cluster.SelfNode)?.Zone;
        (_nodes, _zone) = (map.Nodes, [.. map.Nodes.Where(node => node.Zone == own).Select(node => node.Number)]);
    }

    /// <summary>Returns 0 if there is none, or if this node has a replica itself.</summary>
    private int NeighborWith(ShardEntry shard)
    {
        var found = 0;
        foreach (var replica in shard.Replicas)
        {
            if (replica.Node == gateway.Cluster.SelfNode)
                return 0;
            if (found == 0 && replica.IsVoter && _zone.Contains(replica.Node) && leaders.IsReachable(replica.Node))
                found = replica.Node;
        }
        return found;
    }
}
