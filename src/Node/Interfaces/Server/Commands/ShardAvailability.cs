using System.Collections.Immutable;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Who answers for a shard, and whether anybody can, as far as this node knows.</summary>
internal static class ShardAvailability
{
    public enum State
    {
        Served,

        /// <summary>Nobody leads it, but its copies can elect somebody.</summary>
        Electing,

        /// <summary>Too many of its copies are down.</summary>
        Lost,
    }

    /// <summary>The leader. With none that is up the first replica that is, so that clients that demand an owner for
    /// every slot go on.</summary>
    public static int OwnerOf(IClusterView cluster, ShardEntry shard)
    {
        if (shard.LeaderNode != 0 && !cluster.IsDown(shard.LeaderNode))
            return shard.LeaderNode;
        foreach (var replica in shard.Replicas)
        {
            if (replica.IsVoter && !cluster.IsDown(replica.Node))
                return replica.Node;
        }
        return shard.LeaderNode != 0 ? shard.LeaderNode : shard.Replicas.IsEmpty ? 0 : shard.Replicas[0].Node;
    }

    public static HashSet<int> OwnersOf(IClusterView cluster) =>
        [.. cluster.Map.Shards.Select(shard => OwnerOf(cluster, shard))];

    public static State Of(IClusterView cluster, ShardEntry shard)
    {
        var (voters, up) = (0, 0);
        foreach (var replica in shard.Replicas)
        {
            voters += replica.IsVoter ? 1 : 0;
            up += replica.IsVoter && !cluster.IsDown(replica.Node) ? 1 : 0;
        }
        if (up * 2 <= voters)
            return State.Lost;
        return shard.LeaderNode == 0 || cluster.IsDown(shard.LeaderNode) ? State.Electing : State.Served;
    }
}

/// <summary>The nodes that are up and follow this one in some shard: what Redis calls the replicas of a master.
/// </summary>
internal static class FollowerNodes
{
    public static ImmutableArray<NodeEntry> Of(IClusterView cluster) => Of(cluster, cluster.SelfNode);

    public static ImmutableArray<NodeEntry> Of(IClusterView cluster, int leader)
    {
        var followers = new SortedSet<int>();
        foreach (var shard in cluster.Map.Shards)
        {
            if (shard.LeaderNode == leader)
                followers.UnionWith(shard.Replicas.Where(replica => replica.IsVoter).Select(replica => replica.Node));
        }
        followers.Remove(leader);
        return [.. followers.Where(node => !cluster.IsDown(node)).Select(cluster.Map.Node).OfType<NodeEntry>()];
    }
}
