namespace ShardStore.Balancer;

/// <summary>Finds the shards whose past bursts would overload any node that also has other work. Such a burst is too
/// short to be forecast, and too sudden for a split, so the shard is split before the next one.</summary>
internal sealed class BurstSplits(Round round, ReshardRules rules, ShardNeeds needs)
{
    /// <summary>The part of a node's CPU limit from which a peak is a burst, and the part that a piece may keep. With
    /// enough shards, an even load stays below a quarter.</summary>
    private const double BurstShare = 0.6;
    private const double PieceShare = 0.35;

    /// <summary>Every shard makes writes more expensive, so bursts may only multiply their number by this.</summary>
    private const int ShardsFactorMax = 4;

    private readonly ShardLoad[] _shards = needs.Shards;

    /// <summary>Highest burst first. In a cluster with few shards, any busy shard would look like a burst.</summary>
    public IEnumerable<ReshardProposal> Find() =>
        round.Policy.Mode != BalancerMode.Predictive || needs.Nodes < 2 || _shards.Length < needs.Enough
        || _shards.Length >= ShardsFactorMax * needs.Enough || needs.HasOneEntryNode ? [] :
        from shard in needs.All
        let share = needs.RecordedPeakCores(shard) / (round.State.Cpu.Limit * needs.NodeCores)
        where share > BurstShare && rules.MaySplit(shard)
        orderby share descending
        let load = _shards[shard]
        let slots = new SlotShares(load.Layout!)
        where slots.IsKnown
        let count = (int)Math.Min(Math.Ceiling(share / PieceShare), ReshardRules.PiecesMax)
        let pieces = ShardPieces.Of(load.Layout!, slots, count)
        where pieces.Shares.Max() < ShardNeeds.UndividedShare && PaysOff(load, pieces)
        select new ReshardProposal(
            ReshardKind.Split, [load.Id], pieces.Cuts, ReshardCause.Growth,
            ReshardExplanations.ForBursts(load.Id, share * round.State.Cpu.Limit, pieces), round.NowMs);

    /// <summary>The peak is the mean of a step, so the next such burst costs at least a point for each of its seconds.
    /// </summary>
    private bool PaysOff(ShardLoad shard, ShardPieces pieces) =>
        round.Worth.EffortWeight * ReshardCosts.Points(shard, pieces.Shares.Length) < shard.Forecast?.StepSeconds;
}
