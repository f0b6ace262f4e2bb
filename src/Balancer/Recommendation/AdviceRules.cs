namespace ShardStore.Balancer;

/// <summary>What to tell an operator where moving does not help, or not in time.</summary>
internal static class AdviceRules
{
    /// <summary>From this share of its node's load on, one shard is the load.</summary>
    private const double OneShardShare = 0.95;

    /// <summary>None where the rows, or waiting, will do.</summary>
    /// <param name="round">With all rows counted as done.</param>
    /// <param name="node">One that was expected to pass a limit.</param>
    /// <param name="before">Its outlook without the rows.</param>
    /// <param name="rows">Of the round.</param>
    /// <param name="hasChain">Later moves will relieve it further.</param>
    public static IEnumerable<Advice> For(
        Round round, int node, OverloadOutlook before, IEnumerable<Recommendation> rows, bool hasChain)
    {
        var own = rows.Where(row => row.From == before.Node && !row.IsReturn && !row.Cause.IsForPlacement())
            .ToList();
        var left = round.Outlooks.Of(NodeChange.None(node)).Worst;
        var spread = ClientSpread.Of(round.State, node, before);
        if (spread is not null)
            yield return spread.Advice;
        var relief = left.Resource == Resource.Cpu ? spread?.Relief ?? 0 : 0;
        // A mere chance is no reason to send anyone shopping.
        if (left.Median.Max() - relief > left.Threshold && !hasChain && !round.Refusals!.MayWait(node))
            yield return Write(round.State, node, left, AdviceKind.AddCapacity);
        if (own.Count > 0 && own.TrueForAll(row => !row.EndsInTime) && round.Policy.Mode != BalancerMode.Reactive)
            yield return Write(round.State, node, before, AdviceKind.Throttle);
    }

    private static Advice Write(PlanState state, int node, OverloadOutlook outlook, AdviceKind kind)
    {
        var curves = state.Resources.First(curves => curves.Resource == outlook.Resource);
        var span = Enumerable.Range(0, state.Grid.Times.Count).MaxBy(span => curves.Median(node, span));
        var (amount, shard) = state.ShardsOf(node).ToArray()
            .Select(shard => (curves.Amount(shard, state.HolderRole(shard, node), span), shard)).DefaultIfEmpty().Max();
        if (curves.IsFilled || amount <= 0)
            return Of(kind, null, 0);
        var fitsAnywhere = Enumerable.Range(0, state.Nodes.Length).Any(
            other => state.Traits.IsUsable(other) && amount <= curves.Capacity(other) * curves.Limit);
        var isTheLoad = amount >= OneShardShare * curves.Median(node, span) * curves.Capacity(node) || !fitsAnywhere;
        kind = kind == AdviceKind.AddCapacity && isTheLoad ? AdviceKind.SpreadShard : kind;
        ShardId? named = kind == AdviceKind.SpreadShard ? state.IdOf(shard) : null;
        // At the price of the node's biggest shard.
        var excessOps = Math.Max(0, outlook.PeakFraction - curves.Limit) * curves.Capacity(node)
            / curves.Cost(shard, state.HolderRole(shard, node), span);
        return Of(kind, named, excessOps);

        Advice Of(AdviceKind what, ShardId? whose, double ops) => new(
            what, outlook.Node, whose, ops,
            (whose is null ? null : ReshardExplanations.ForHotSlot(state.Shards[shard], state.NameOf(node), ops))
                ?? (whose is null ? null : ReshardExplanations.ForCrossedCuts(state.Shards[shard], state.NameOf(node)))
                ?? Explanations.ForAdvice(what, state.NameOf(node), outlook.Resource, whose, ops));
    }
}
