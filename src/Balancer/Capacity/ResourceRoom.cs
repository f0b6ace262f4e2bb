using ShardStore.Balancer.Simulation;

namespace ShardStore.Balancer.Capacity;

/// <summary>How long one resource lasts in the cluster as a whole, if the shards are placed as well as possible.
/// </summary>
/// <param name="Resource">Which one.</param>
/// <param name="PeakShare">The most that the nodes need, with their overhead, as a fraction of the policy's limit.
/// </param>
/// <param name="FullMs">When they first need more than that, in Unix milliseconds. Null: never.</param>
/// <param name="MissingNodes">The fewest additional nodes with which they never would.</param>
public sealed record ResourcePlan(Resource Resource, double PeakShare, long? FullMs, int MissingNodes);

/// <summary>Compares what the shards of a plan need of one resource with what the nodes can give them.</summary>
internal sealed class ResourceRoom(PlanState state, ResourceCurves curves)
{
    /// <summary>A node whose overhead alone exceeds the limit still counts for this part of its capacity.</summary>
    private const double RoomShareMin = 0.01;

    private const double Tolerance = 1e-9;

    private readonly double _entryPerOp = curves.EntryPerOp();
    private readonly int[] _followers = Array.ConvertAll(state.Shards, shard => shard.VotingFollowers);

    public ResourcePlan Plan(DemandTable demand, CapacityChange change, BalancingPolicy policy)
    {
        var limit = curves.IsFilled ? policy.Limits.TargetFillMax : policy.Triggers.Threshold;
        int[] all = [.. Enumerable.Range(0, state.Nodes.Length)];
        int[] live = all.Where(node => state.Nodes[node].State != NodeState.Down).ToArray() is [_, ..] up ? up : all;
        var added = Room(live.Select(curves.Capacity).Order().ElementAt(live.Length / 2), live.Average(Overhead));
        int[] kept = [.. live.Where(node => !state.Nodes[node].IsLeaving && state.Nodes[node].Id != change.Drained)];
        List<double> rooms =
        [
            .. kept.Select(node => Room(curves.Capacity(node), Overhead(node))),
            .. Enumerable.Repeat(added, change.AddedNodes),
        ];
        var needs = Enumerable.Range(demand.HistorySteps, demand.ScoredSteps).Select(at => Need(demand, at)).ToArray();
        var shares = Shares(needs, rooms);
        var peak = WithOverhead(
            shares.Max(), rooms.Sum(), kept.Sum(Overhead) + (change.AddedNodes * live.Average(Overhead)));
        var (first, missing) = (Array.FindIndex(shares, share => share > 1), 0);
        for (; missing < ScalingRules.NodesMax && Shares(needs, rooms).Max() > 1; missing++)
            rooms.Add(added);
        return new ResourcePlan(
            curves.Resource, Math.Min(peak, ScalingRules.NodesMax),
            first < 0 ? null : demand.TickMs((demand.HistorySteps + first) * demand.TicksPerStep), missing);

        double Room(double capacity, double overhead) =>
            Math.Max((limit * capacity) - overhead, RoomShareMin * capacity);
    }

    /// <summary>A node holds at most one replica of each shard, so the largest nodes may have room that is of no use.
    /// The others must then fit what is left when those have taken all that they can.</summary>
    private static double[] Shares((double Total, double OneNode)[] needs, List<double> rooms)
    {
        double[] rests = [.. rooms.OrderDescending()];
        for (var node = rests.Length - 2; node >= 0; node--)
            rests[node] += rests[node + 1];
        return Array.ConvertAll(needs, need =>
        {
            var (share, left) = (0.0, need.Total);
            for (var taken = 0; left > Tolerance * need.Total; taken++, left -= need.OneNode)
            {
                if (taken == rests.Length)
                    return double.PositiveInfinity;
                share = Math.Max(share, left / rests[taken]);
            }
            return share;
        });
    }

    /// <summary>The result exceeds 1 exactly if the share of the room does.</summary>
    private static double WithOverhead(double share, double room, double overhead) =>
        room > 0 && double.IsFinite(room + share) ? ((share * room) + overhead) / (room + overhead) : share;

    private double Overhead(int node) => Math.Max(0, curves.Background(node));

    /// <summary>What all replicas need in a step, and the most that one node could take of it.</summary>
    private (double Total, double OneNode) Need(DemandTable demand, int step)
    {
        var (total, oneNode) = (0.0, 0.0);
        for (var shard = 0; shard < state.Shards.Length; shard++)
        {
            var (leader, follower) = CostsOf(shard, demand.Changes, step);
            var amount = curves.IsFilled ? 1 : demand.Point(shard, step);
            total += amount * (_entryPerOp + leader + (_followers[shard] * follower));
            oneNode += amount * (_entryPerOp + Math.Max(leader, follower));
        }
        return (total, oneNode);
    }

    private (double Leader, double Follower) CostsOf(int shard, ShardChanges? changes, int step)
    {
        if (changes is not null && curves.Outlook is { } outlook)
        {
            if (curves.IsFilled && changes.Size(shard, step, part: 0) is var size && !float.IsNaN(size))
                return outlook.At(shard, size);
            if (!curves.IsFilled && changes.Mix(shard, step) is var mix && !double.IsNaN(mix.WriteShare))
                return outlook.At(shard, mix);
        }
        return (curves.Costs.Of(shard, ReplicaRole.Leader), curves.Costs.Of(shard, ReplicaRole.Follower));
    }
}
