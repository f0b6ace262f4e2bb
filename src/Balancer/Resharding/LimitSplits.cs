namespace ShardStore.Balancer;

/// <summary>Finds the shards that are too large wherever they are: too busy for one event loop, or too slow to move.
/// </summary>
internal sealed class LimitSplits(Round round, ReshardRules rules, ShardNeeds needs)
{
    /// <summary>Pieces get at most this part of the limit, so that they have room to grow.</summary>
    private const double PieceFill = 0.75;

    /// <summary>While a cluster has few shards, none should take longer than this to copy, unless it is small.
    /// </summary>
    private const double CopySecondsMax = 30;
    private const double SlowBytesMin = 1e9;

    private readonly ShardLoad[] _shards = needs.Shards;
    private readonly MoveLimits _limits = round.Policy.Limits;

    /// <summary>Busiest first.</summary>
    public IEnumerable<ReshardProposal> ForLoops() =>
        from shard in needs.All
        where double.IsFinite(needs.LoopCores(shard))
        let cores = needs.ExpectedPeakCores(shard)
        where cores > needs.LoopCores(shard) && rules.MaySplit(shard)
        orderby cores descending
        let layout = _shards[shard].Layout!
        let pieces = ShardPieces.Of(layout, new SlotShares(layout), Pieces(cores, needs.LoopCores(shard)))
        where pieces.Shares.Max() < ShardNeeds.UndividedShare
        select Split(shard, pieces, ReshardCause.Overload, ReshardExplanations.ForLoop(_shards[shard], cores, pieces));

    /// <summary>Largest first.</summary>
    public IEnumerable<ReshardProposal> ForSize()
    {
        var slowBytes = Math.Max(SlowBytesMin, CopySecondsMax * _limits.BytesPerSecondMax);
        var bytesMax = Math.Min(_limits.ShardBytesMax, _shards.Length < needs.Enough ? slowBytes : double.MaxValue);
        return
            from shard in needs.All
            let load = _shards[shard]
            where load.SizeBytes > bytesMax && rules.MaySplit(shard) && needs.HasDivisibleData(shard)
            orderby load.SizeBytes descending
            let pieces = ShardPieces.OfBytes(load.Layout!, Pieces(load.SizeBytes, bytesMax))
            where pieces.Shares.Max() < ShardNeeds.UndividedShare
            select Split(shard, pieces, ReshardCause.Size, ReshardExplanations.ForSize(load, _limits, pieces));
    }

    private static int Pieces(double amount, double limit) =>
        (int)Math.Clamp(Math.Ceiling(amount / (PieceFill * limit)), 2, ReshardRules.PiecesMax);

    private ReshardProposal Split(int shard, ShardPieces pieces, ReshardCause cause, string explanation) =>
        new(ReshardKind.Split, [_shards[shard].Id], pieces.Cuts, cause, explanation, round.NowMs);
}
