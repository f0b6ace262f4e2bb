namespace ShardStore.Balancer.Gains;

/// <summary>The fraction of its CPU that each running node would use under other circumstances. It starts from what the
/// node measures, and adds what the shards' requests cost, so an error of the costs affects only the difference.
/// </summary>
public static class NodeShares
{
    /// <summary>An older move counts as part of the placement. Otherwise one move would be credited forever.</summary>
    private const long MoveAgeMsMax = 7 * 86_400_000L;

    /// <summary>If the balancer had not made the moves that it is free to make. A move that an operator or a failure
    /// has caused would have been made anyway, so nothing that its shard did before is undone.</summary>
    /// <param name="snapshot">The present.</param>
    /// <param name="moves">In any order.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    public static Dictionary<NodeId, double> Unmoved(
        ClusterSnapshot snapshot, IEnumerable<FinishedMove> moves, long nowMs)
    {
        var (cores, prices) = (Measured(snapshot), new Prices(snapshot));
        var ofShards = moves.Where(move => move.Succeeded && nowMs - move.EndedMs < MoveAgeMsMax)
            .OrderBy(move => move.EndedMs).Reverse().ToLookup(move => move.Shard);
        // The smoothed measurements still show the placement before the newest moves.
        var shownMs = nowMs - (2000 * snapshot.DelaySeconds);
        foreach (var shard in snapshot.Shards.Where(shard => ofShards.Contains(shard.Id)))
        {
            var free = ofShards[shard.Id].TakeWhile(move => move.IsOptional && cores.ContainsKey(move.From));
            Add(cores, prices, free.Where(move => move.EndedMs > shownMs).Aggregate(shard, Undo), -1);
            Add(cores, prices, free.Aggregate(shard, Undo), 1);
        }
        return Shares(snapshot, cores);
    }

    /// <summary>If the requests of each shard were multiplied by a factor.</summary>
    public static Dictionary<NodeId, double> Scaled(ClusterSnapshot snapshot, Func<ShardLoad, double> factorOf)
    {
        var (cores, prices) = (Measured(snapshot), new Prices(snapshot));
        foreach (var shard in snapshot.Shards)
            Add(cores, prices, shard, factorOf(shard) - 1);
        return Shares(snapshot, cores);
    }

    /// <summary>A leadership that an election has taken elsewhere stays there.</summary>
    private static ShardLoad Undo(ShardLoad shard, FinishedMove move)
    {
        var replicas = shard.Replicas;
        if (move.Kind == MoveKind.ReplicaMove && !replicas.Any(replica => replica.Node == move.From))
            replicas = [.. replicas.Select(each => each.Node == move.To ? each with { Node = move.From } : each)];
        var returns = shard.Leader == move.To && replicas.Any(replica => replica.Node == move.From);
        return shard with { Replicas = replicas, Leader = returns ? move.From : shard.Leader };
    }

    private static Dictionary<NodeId, double> Measured(ClusterSnapshot snapshot) => snapshot.Nodes
        .Where(node => node.State != NodeState.Down)
        .ToDictionary(node => node.Id, node => node.Utilization.Cpu * node.CapacityCores);

    private static void Add(Dictionary<NodeId, double> cores, Prices prices, ShardLoad shard, double times)
    {
        var (leader, follower) = prices.Of(shard);
        foreach (var (node, _) in shard.Replicas.Where(replica => cores.ContainsKey(replica.Node)))
            cores[node] += times * shard.Demand.OpsPerSecond * (node == shard.Leader ? leader : follower);
    }

    private static Dictionary<NodeId, double> Shares(ClusterSnapshot snapshot, Dictionary<NodeId, double> cores) =>
        snapshot.Nodes.Where(node => cores.ContainsKey(node.Id))
            .ToDictionary(node => node.Id, node => Math.Max(0, cores[node.Id]) / node.CapacityCores);

    /// <summary>The cores per request. While all nodes are equally busy, the fitted costs cannot distinguish leading
    /// from following, and drift until a leader transfer seems to change nothing. Their sum is still right. So a
    /// follower gets at most the share that it has for plain commands, and the rest is spread over all replicas.
    /// </summary>
    private sealed class Prices(ClusterSnapshot snapshot)
    {
        private double? _factor;

        public (double Leader, double Follower) Of(ShardLoad shard)
        {
            _factor ??= Sum(Limited) is > 0 and var limited ? Sum(Fitted) / limited : 1;
            var (leader, follower) = Limited(shard);
            return (_factor.Value * leader, _factor.Value * follower);
        }

        private (double Leader, double Follower) Fitted(ShardLoad shard) =>
            ShardCosts.CoresPerOp(shard.Demand, shard.AttributedCpuCores, snapshot.Costs);

        private (double Leader, double Follower) Limited(ShardLoad shard)
        {
            var (fitted, plain) = (Fitted(shard), ShardCosts.CoresPerOp(shard.Demand, null, CostModel.Prior));
            var share = plain.Leader > 0 ? plain.Follower / plain.Leader : 1;
            return (fitted.Leader, Math.Min(fitted.Follower, fitted.Leader * share));
        }

        private double Sum(Func<ShardLoad, (double Leader, double Follower)> priceOf) => snapshot.Shards.Sum(shard =>
        {
            var (leader, follower) = priceOf(shard);
            return shard.Demand.OpsPerSecond * (leader + ((shard.Replicas.Length - 1) * follower));
        });
    }
}
