using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;

namespace ShardStore.Node.Control.Standby;

/// <summary>Chooses the first leaders of a promoted cluster so that the primary's peaks are spread. Each node also gets
/// its fair number, because the balancer would otherwise move leaders at once. Deterministic.</summary>
internal static class StandbyLeaders
{
    /// <summary>The later passes reconsider each shard once all others have a leader.</summary>
    private const int Passes = 3;

    /// <summary>Returns one of the nodes of each shard.</summary>
    public static int[] Choose(IEnumerable<NodeRecord> members, (ShardCores Cores, int[] Nodes)[] shards)
    {
        var holders = shards.SelectMany(shard => shard.Nodes).ToHashSet();
        NodeRecord[] nodes = [.. members.Where(node => holders.Contains(node.Number))];
        var (used, leaders) = (new NodeCores(nodes), new int[shards.Length]);
        var perCore = shards.Length / nodes.Sum(node => node.CapacityCores);
        var room = nodes.ToDictionary(node => node.Number, node => perCore * node.CapacityCores);
        float[][] extra = [.. shards.Select(shard => shard.Cores.Leader
            .Zip(shard.Cores.Follower, (leader, follower) => Math.Max(0, leader - follower)).ToArray())];
        foreach (var shard in shards)
            Array.ForEach(shard.Nodes, node => used.Add(node, shard.Cores.Follower));
        int[] order = [.. Enumerable.Range(0, shards.Length).OrderByDescending(at => extra[at].Max())];
        foreach (var at in Enumerable.Repeat(order, Passes).SelectMany(pass => pass))
        {
            if (leaders[at] != 0)
                Assign(at, -1);
            leaders[at] = shards[at].Nodes
                .MinBy(node => (room[node] <= 0, used.PeakShare(node, extra[at]), -room[node]));
            Assign(at, 1);
        }
        return leaders;

        void Assign(int at, int count)
        {
            used.Add(leaders[at], extra[at], count);
            room[leaders[at]] -= count;
        }
    }
}
