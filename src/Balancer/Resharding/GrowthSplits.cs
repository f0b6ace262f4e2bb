namespace ShardStore.Balancer;

/// <summary>Finds the fewest splits with which whole shards can be spread evenly over the nodes, also after one node
/// has failed. Every shard makes writes more expensive, so a cluster that is even stays as it is.</summary>
internal sealed class GrowthSplits(Round round, ReshardRules rules, ShardNeeds needs)
{
    /// <summary>The distance from a node's fair share that counts as even, and what splits must gain otherwise.
    /// </summary>
    private const double Tolerance = 0.15;
    private const double GainMin = 0.1;

    /// <summary>Keys are hashed, so a shard's load that is this close to its share of the slots counts as that share.
    /// Otherwise, the noise of a few seconds would decide the size of the pieces.</summary>
    private const double NoiseShare = 0.3;

    /// <summary>The measured cost of the same request differs by up to this factor between nodes and with the size of
    /// its batch. Within it, a shard counts by its requests.</summary>
    private const double CostNoiseFactor = 2;

    /// <summary>The most pieces that are planned for one shard, which may take several splits.</summary>
    private const int PlannedPiecesMax = 16;

    /// <summary>The load of a new piece is not measured before this age.</summary>
    private const double SettledSeconds = 15;

    private readonly ShardLoad[] _shards = needs.Shards;

    /// <summary>Whether splits are running, or are about to start by themselves.</summary>
    public static bool AreInProgress(Round round)
    {
        if (round.Policy is not { Splits: SplitMode.Automatic, Execution: ExecutionMode.Automatic })
            return false;
        var shards = round.State.Shards;
        return !round.Snapshot.Resharding.IsEmpty || IsSettling(shards)
            || (round.Snapshot.HasAllSizes && !Array.Exists(shards, shard => shard.Layout?.HasFailedToSplit == true)
                && new GrowthSplits(round, new ReshardRules(round), new ShardNeeds(round)).Find().Any());
    }

    /// <summary>Largest first.</summary>
    public IEnumerable<ReshardProposal> Find()
    {
        if (needs.Nodes < 2 || _shards.Length == 0 || _shards.Length >= needs.Enough || IsSettling(_shards))
            return [];
        // A node that is starting distorts the cost of its shards, and further nodes may be about to join.
        var isLoadKnown = !Array.Exists(round.State.Nodes, node => node.IsStarting);
        return needs.HasOneEntryNode || !isLoadKnown ? ForData() : ForLoad().Concat(ForData()).Concat(ForFailure());
    }

    private static bool IsSettling(ShardLoad[] shards) =>
        Array.Exists(shards, shard => shard.Layout?.AgeSeconds < SettledSeconds);

    private IEnumerable<ReshardProposal> ForLoad()
    {
        var loads = Loads(needs.SustainedCores);
        return Splits(loads, EvenPiece(loads, copies: 1), isLoad: true, (shard, pieces) =>
            ReshardExplanations.ForGrowth(_shards[shard].Id, "load", loads.ShareOf(shard), Size, pieces));
    }

    private IEnumerable<ReshardProposal> ForData()
    {
        var sizes = new ShardWeights(needs.All.Select(shard => (
            (double)_shards[shard].SizeBytes,
            _shards[shard].SizeBytes >= needs.BytesMin && needs.HasDivisibleData(shard))),
            FollowSlots([.. _shards.Select(shard => (double)shard.SizeBytes)]));
        return Splits(sizes, EvenPiece(sizes, Math.Min(Copies, needs.Nodes)), isLoad: false, (shard, pieces) =>
            ReshardExplanations.ForGrowth(_shards[shard].Id, "data", sizes.ShareOf(shard), Size, pieces));
    }

    /// <summary>With one shard on each of three nodes, a failure doubles the load of one survivor.</summary>
    private IEnumerable<ReshardProposal> ForFailure()
    {
        var (peaks, cpu) = (Loads(needs.TakeoverCores), round.State.Cpu);
        var used = Enumerable.Range(0, round.State.Nodes.Length).Where(round.State.Traits.IsUsable).Average(cpu.Peak);
        var room = needs.NodeCores - Math.Max(0, (used * needs.NodeCores) - (peaks.Total / needs.Nodes));
        bool Fits(ShardWeights weights) => weights.MostOnOneNode(needs.Nodes - 1, copies: 1) <= room;
        if (Copies < 2 || Fits(peaks))
            return [];
        var piece = Plans(peaks).Where(plan => Fits(plan.Cut)).Select(plan => (double?)plan.Piece).FirstOrDefault();
        return Splits(
            peaks, piece, isLoad: true, (shard, pieces) => ReshardExplanations.ForFailure(_shards[shard].Id, pieces));
    }

    private int Copies => _shards.Max(shard => shard.VotingFollowers) + 1;

    private (int Shards, int Nodes) Size => (_shards.Length, needs.Nodes);

    private ShardWeights Loads(Func<int, double> coresOf)
    {
        var measured = WithEvenCosts([.. needs.All.Select(coresOf)]);
        var even = BySlots(measured);
        return new ShardWeights(
            from shard in needs.All
            let layout = _shards[shard].Layout
            let cores = IsNear(measured[shard], even[shard]) ? even[shard] : measured[shard]
            select (cores, cores >= ShardNeeds.BusyShare * needs.NodeCores && layout is not null
                && new SlotShares(layout).HottestShare < ShardNeeds.UndividedShare),
            FollowSlots(measured));
    }

    private static bool IsNear(double weight, double even) => Math.Abs(weight - even) <= NoiseShare * even;

    private bool FollowSlots(double[] weights) => weights.Zip(BySlots(weights), IsNear).All(isNear => isNear);

    /// <summary>What each shard would weigh if all slots were alike.</summary>
    private double[] BySlots(double[] weights)
    {
        var perSlot = weights.Sum() / Math.Max(1, _shards.Sum(shard => shard.Layout?.Slots ?? 0));
        return Array.ConvertAll(_shards, shard => perSlot * (shard.Layout?.Slots ?? 0));
    }

    private double[] WithEvenCosts(double[] cores)
    {
        double[] costs = [.. needs.All.Select(shard => round.State.Cpu.Costs.Of(shard, ReplicaRole.Leader))];
        var mean = cores.Sum() / needs.All.Sum(shard => costs[shard] > 0 ? cores[shard] / costs[shard] : 0);
        return [.. cores.Zip(costs, (load, cost) =>
            cost <= CostNoiseFactor * mean && mean <= CostNoiseFactor * cost ? load * mean / cost : load)];
    }

    /// <summary>The largest piece that makes the cluster even, or else the one that comes closest. It is null if the
    /// shards should stay whole.</summary>
    private double? EvenPiece(ShardWeights weights, int copies)
    {
        var now = weights.Unevenness(needs.Nodes, copies);
        return now <= Tolerance ? null : (
            from plan in Plans(weights)
            let unevenness = plan.Cut.Unevenness(needs.Nodes, copies)
            where unevenness <= now - GainMin
            orderby Math.Max(unevenness, Tolerance)
            select (double?)plan.Piece).FirstOrDefault();
    }

    /// <summary>Ways to cut the shards into pieces of about one size, from the fewest pieces on.</summary>
    private IEnumerable<(double Piece, ShardWeights Cut)> Plans(ShardWeights weights) =>
        Enumerable.Range(2, weights.LargestDivisible > 0 ? PlannedPiecesMax - 1 : 0)
            .Select(count => weights.LargestDivisible / count).Select(piece => (piece, Cut: weights.CutTo(piece)))
            .TakeWhile(plan => plan.Cut.Count <= needs.Enough);

    private IEnumerable<ReshardProposal> Splits(
        ShardWeights weights, double? piece, bool isLoad, Func<int, ShardPieces, string> explain) =>
        from shard in needs.All
        let count = piece is null ? 1 : weights.PiecesOf(shard, piece.Value)
        where count > 1 && rules.MaySplit(shard)
        orderby count descending
        let layout = _shards[shard].Layout!
        let all = isLoad ? ShardPieces.Of(layout, new SlotShares(layout), count) : ShardPieces.OfBytes(layout, count)
        let pieces = all.AtMost(ReshardRules.PiecesMax)
        where pieces.Shares.Max() < ShardNeeds.UndividedShare
        select new ReshardProposal(
            ReshardKind.Split, [_shards[shard].Id], pieces.Cuts, ReshardCause.Growth, explain(shard, pieces),
            round.NowMs);
}
