using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>Finds the leader transfers for nodes on which requests are piling up. Such a node cannot wait for smoothed
/// measurements or for a forecast, and costs that were learned under a lighter load may be far off. Its CPU of the
/// last second is therefore divided among the shards that it leads, and is expected to stay.</summary>
internal static class SurpriseRelief
{
    /// <summary>A stall of a moment looks like a large overload, which must not saturate a second node. A lasting one
    /// is shared further by the regular rounds.</summary>
    private const double TargetCpuMax = 0.95;

    /// <param name="second">The measurements of one second, without smoothing.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    /// <param name="seed">Decides between targets that are exactly alike.</param>
    public static IEnumerable<Recommendation> Find(ClusterSnapshot second, long nowMs, ulong seed)
    {
        var saturated = second.Nodes.Where(node => node.UnservedShare > 0).ToDictionary(node => node.Id);
        var factors = saturated.ToDictionary(node => node.Key, node => AttributionFactor(second, node.Value));
        var measured = second with
        {
            Shards = [.. second.Shards.Select(shard => factors.TryGetValue(shard.Leader, out var factor)
                ? shard with { AttributedCpuCores = factor * shard.AttributedCpuCores }
                : shard)],
            Nodes = [.. second.Nodes.Select(node => node with
            {
                BackgroundCores = null,
                LatelyUnexplainedCores = null,
                RecentCpu = [node.Utilization.Cpu],
            })],
            RecentMoves = MovesThatHold(second, saturated.ContainsKey, nowMs),
            Policy = second.Policy with
            {
                Mode = second.Policy.Mode == BalancerMode.Off ? BalancerMode.Off : BalancerMode.Reactive,
                Triggers = second.Policy.Triggers with { AgreeingSamples = 1 },
                Limits = second.Policy.Limits with { SettleSeconds = 0 },
            },
        };
        var round = new Round(UnservedDemand.Add(measured), nowMs, seed, PredictiveParts.All, isExplained: true)
        {
            TargetCpuMax = TargetCpuMax,
        };
        var recommender = new Recommender(round);
        recommender.PlanTransfersFromSaturated();
        return recommender.Ranked().Where(row => row.ExecuteAtMs <= nowMs);
    }

    /// <summary>The ratio of the CPU that the node's leaderships take to the part that it has attributed to them.
    /// </summary>
    private static double AttributionFactor(ClusterSnapshot second, NodeLoad node)
    {
        var (attributed, other) = (0.0, Math.Max(0, node.BackgroundCores ?? 0) + second.Costs.EntryCores(node.Entry));
        foreach (var shard in second.Shards)
        {
            if (shard.Leader == node.Id)
                attributed += shard.AttributedCpuCores ?? 0;
            else if (shard.Replicas.Any(replica => replica.Node == node.Id))
                other += second.Costs.FollowerCores(shard.Demand);
        }
        return attributed > 0 ? Math.Max(1, (node.Used.CpuCores - other) / attributed) : 1;
    }

    /// <summary>A move that has saturated its target may be corrected at once, whatever the cooldown. That applies
    /// only once, or a shard that fits nowhere would go from node to node.</summary>
    private static ImmutableArray<FinishedMove> MovesThatHold(
        ClusterSnapshot second, Func<NodeId, bool> isSaturated, long nowMs)
    {
        var sinceMs = nowMs - (1000 * second.Policy.Tuning.LeaderCooldownSeconds(second.Policy.Limits));
        var harmful = second.RecentMoves.Where(move => move.Cause?.IsForPlacement() != true)
            .GroupBy(move => move.Shard)
            .Where(moves => moves.Count(move => move.EndedMs > sinceMs) <= 1
                && moves.MaxBy(move => move.EndedMs) is { Succeeded: true } last && isSaturated(last.To))
            .Select(moves => moves.Key).ToHashSet();
        return [.. second.RecentMoves.Where(move => !harmful.Contains(move.Shard))];
    }
}
