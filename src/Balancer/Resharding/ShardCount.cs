namespace ShardStore.Balancer;

/// <summary>Finds the splits and merges that keep the number and size of shards suited to the cluster: no shard too
/// large to move, enough shards to spread over all nodes, and no more than the load needs.</summary>
internal sealed class ShardCount
{
    /// <summary>With fewer shards than this on each node, whole shards are too coarse to spread evenly.</summary>
    private const int ShardsPerNode = 4;

    /// <summary>A shard is split for growth once it has this many times a fair piece of the load or data.</summary>
    private const double AboveFair = 1.5;

    /// <summary>Below this part of a node's CPU and this size, spreading a shard gains nothing.</summary>
    private const double BusyShare = 0.05;
    private const double BytesMin = 256e6;

    /// <summary>A cut that leaves this share of the load or data in one piece has not divided it.</summary>
    private const double UndividedShare = 0.9;

    /// <summary>Pieces of an oversized shard get at most this part of the limit, so that they have room to grow.
    /// </summary>
    private const double PieceFill = 0.75;

    /// <summary>A week covers the weekly peak.</summary>
    private const double MergeSeasonsMin = 7;

    /// <summary>A merged shard must stay below these parts of a node's CPU limit and of the size limit. Both are far
    /// from what would split it again.</summary>
    private const double ColdShare = 0.4 * OverloadSplits.LargeShare;
    private const double MergedFill = 0.25;

    private readonly Round _round;
    private readonly ReshardRules _rules;
    private readonly ShardLoad[] _shards;
    private readonly int _nodes;
    private readonly double _nodeCores;
    private readonly double _fairBytes;

    public ShardCount(Round round, ReshardRules rules)
    {
        (_round, _rules, _shards) = (round, rules, round.State.Shards);
        var usable = round.State.Nodes.Where((_, node) => round.State.Traits.IsUsable(node)).ToList();
        (_nodes, _nodeCores) = (usable.Count, usable.Select(node => node.CapacityCores).DefaultIfEmpty().Average());
        _fairBytes = _shards.Sum(shard => (double)shard.SizeBytes) / Math.Max(1, Wanted);
    }

    /// <summary>A single node has nothing to spread shards over.</summary>
    private int Wanted => _nodes > 1 ? ShardsPerNode * _nodes : 0;

    private double BytesMax => _round.Policy.Limits.ShardBytesMax;

    private IEnumerable<int> All => Enumerable.Range(0, _shards.Length);

    /// <summary>Largest first.</summary>
    public IEnumerable<ReshardProposal> SizeSplits() =>
        from shard in All
        where _shards[shard].SizeBytes > BytesMax && _rules.MaySplit(shard) && HasDivisibleData(shard)
        orderby _shards[shard].SizeBytes descending
        let count = Pieces(Math.Ceiling(_shards[shard].SizeBytes / (PieceFill * BytesMax)))
        let pieces = ShardPieces.OfBytes(_shards[shard].Layout!, count)
        where pieces.Shares.Max() < UndividedShare
        select Split(shard, pieces, ReshardCause.Size, ReshardExplanations.ForSize(_shards[shard], BytesMax, pieces));

    /// <summary>The shard that is farthest above a fair piece comes first.</summary>
    public IEnumerable<ReshardProposal> GrowthSplits()
    {
        if (_shards.Length >= Wanted)
            yield break;
        var fairCores = All.Sum(SustainedCores) / Wanted;
        var large =
            from shard in All
            where _rules.MaySplit(shard)
            let cores = SustainedCores(shard)
            let bytes = _shards[shard].SizeBytes
            from need in new[]
            {
                (Fairs: cores >= BusyShare * _nodeCores ? cores / fairCores : 0, IsLoad: true),
                (Fairs: bytes >= BytesMin && HasDivisibleData(shard) ? bytes / _fairBytes : 0, IsLoad: false),
            }
            where need.Fairs >= AboveFair
            orderby Math.Round(need.Fairs) descending
            select (shard, need.Fairs, need.IsLoad);
        foreach (var (shard, fairs, isLoad) in large)
        {
            var layout = _shards[shard].Layout!;
            var count = Pieces(Math.Min(Math.Round(fairs), Wanted - _shards.Length + 1));
            var pieces = isLoad
                ? ShardPieces.Of(layout, new SlotShares(layout), count)
                : ShardPieces.OfBytes(layout, count);
            if (pieces.Shares.Max() >= UndividedShare)
                continue;
            yield return Split(shard, pieces, ReshardCause.Growth, ReshardExplanations.ForGrowth(
                _shards[shard].Id, isLoad, fairs / Wanted, (_shards.Length, _nodes), pieces));
        }
    }

    /// <summary>Smallest first.</summary>
    public IEnumerable<ReshardProposal> Merges()
    {
        var old = All.Where(shard => _shards[shard].Layout
                is { Root: not 0, AgeSeasons: >= MergeSeasonsMin, SpreadSeconds: null } && _rules.MayChange(shard))
            .OrderBy(shard => _shards[shard].Layout!.FirstSlot).ToList();
        return
            from pair in old.Zip(old.Skip(1))
            let first = _shards[pair.First]
            let second = _shards[pair.Second]
            where first.Layout!.Root == second.Layout!.Root && first.Layout.LastSlot + 1 == second.Layout.FirstSlot
            let cores = PeakCores(pair.First) + PeakCores(pair.Second)
            let bytes = first.SizeBytes + second.SizeBytes
            where StaysMerged(cores, bytes) && _rules.HasRoom(pair.First, bytes + second.SizeBytes)
                && HasCpu(pair.First, PeakCores(pair.Second))
            orderby bytes, cores
            select new ReshardProposal(
                ReshardKind.Merge, [first.Id, second.Id], [], ReshardCause.Cold,
                ReshardExplanations.ForMerge(first.Id, second.Id, cores / _nodeCores, bytes), _round.NowMs);
    }

    private bool StaysMerged(double cores, double bytes) =>
        cores <= ColdShare * _round.State.Cpu.Limit * _nodeCores && bytes <= MergedFill * BytesMax
        && (_shards.Length > Wanted
            || (cores <= 0.5 * BusyShare * _nodeCores && bytes <= Math.Max(0.5 * BytesMin, _fairBytes)));

    /// <summary>A merge brings the second shard to the first one's nodes, which must not be overloaded by it.</summary>
    private bool HasCpu(int shard, double cores)
    {
        var cpu = _round.State.Cpu;
        return Array.TrueForAll(
            _round.Holders(shard), node => cpu.Peak(node) + (cores / cpu.Capacity(node)) <= cpu.Limit);
    }

    private bool HasDivisibleData(int shard) => _shards[shard].Layout!.BytesShare < UndividedShare;

    /// <summary>The lower of the present load and the forecast mean, so that a short burst splits nothing.</summary>
    private double SustainedCores(int shard)
    {
        var (cpu, times) = (_round.State.Cpu, _round.State.Grid.Times);
        return Math.Min(
            cpu.Amount(shard, ReplicaRole.Leader, 0),
            Enumerable.Range(times.FirstStep, times.Count - times.FirstStep)
                .Average(span => cpu.Amount(shard, ReplicaRole.Leader, span)));
    }

    private double PeakCores(int shard)
    {
        var (grid, ops) = (_round.State.Grid, _shards[shard].Layout!.PeakOpsPerSecond);
        for (var span = 0; span < grid.Times.Count; span++)
            ops = Math.Max(ops, grid.Median(shard)[span] + grid.Sigma(shard)[span]);
        return ops * _round.State.Cpu.Costs.Of(shard, ReplicaRole.Leader);
    }

    private static int Pieces(double wanted) => (int)Math.Clamp(wanted, 2, ReshardRules.PiecesMax);

    private ReshardProposal Split(int shard, ShardPieces pieces, ReshardCause cause, string explanation) =>
        new(ReshardKind.Split, [_shards[shard].Id], pieces.Cuts, cause, explanation, _round.NowMs);
}
