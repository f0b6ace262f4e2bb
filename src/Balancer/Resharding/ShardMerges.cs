namespace ShardStore.Balancer;

/// <summary>Finds adjacent shards whose reason to be separate is gone. A merged shard stays far from every limit that
/// would split it again.</summary>
internal sealed class ShardMerges(Round round, ReshardRules rules, ShardNeeds needs)
{
    /// <summary>A week covers the weekly peak.</summary>
    private const double SeasonsMin = 7;

    /// <summary>A merged shard must stay below these parts of a node's CPU limit and of the size limit.</summary>
    private const double ColdShare = 0.4 * OverloadSplits.LargeShare;
    private const double MergedFill = 0.25;

    /// <summary>Busy shards are merged only if that can save this part of the cluster's CPU, and only into shards of at
    /// most this many times an even piece.</summary>
    private const double SavedShareMin = 0.02;
    private const double AboveEvenMax = 1.25;

    private readonly ShardLoad[] _shards = needs.Shards;
    private readonly ResourceCurves _cpu = round.State.Cpu;

    /// <summary>Pieces of one bootstrap shard that are nearly idle, smallest first.</summary>
    public IEnumerable<ReshardProposal> OfCold()
    {
        var evenBytes = EvenPiece(shard => _shards[shard].SizeBytes);
        return
            from pair in Pairs(shard => _shards[shard].Layout is { Root: not 0, AgeSeasons: >= SeasonsMin })
            where !pair.JoinsBootstrapShards && pair.Cores <= ColdShare * _cpu.Limit * needs.NodeCores
            where _shards.Length > needs.Enough || (pair.Cores <= 0.5 * ShardNeeds.BusyShare * needs.NodeCores
                && pair.Bytes <= Math.Max(0.5 * needs.BytesMin, evenBytes))
            orderby pair.Bytes, pair.Cores
            select Merge(pair, ReshardCause.Cold, ReshardExplanations.ForMerge(
                pair.First.Id, pair.Second.Id, pair.Cores / needs.NodeCores, pair.Bytes));
    }

    /// <summary>Merges that lower the CPU of a cluster with more shards than it needs. The pair that the most requests
    /// use together comes first, because those then need no transaction.</summary>
    public IEnumerable<ReshardProposal> OfSurplus()
    {
        var enough = Math.Max(1, needs.Enough);
        if (_shards.Length <= enough)
            return [];
        var saved = SavedCores(enough);
        if (saved < SavedShareMin * needs.Nodes * needs.NodeCores)
            return [];
        var coresMax = Math.Min(
            AboveEvenMax * EvenPiece(needs.HighestCores), OverloadSplits.LargeShare * _cpu.Limit * needs.NodeCores);
        var bytesMax = Math.Max(needs.BytesMin, AboveEvenMax * EvenPiece(shard => _shards[shard].SizeBytes));
        var together = round.Snapshot.JointUses.ToLookup(use => (use.One, use.Other), use => use.PerSecond);
        // A shard that spans bootstrap shards was merged on purpose, and need not wait for the next merge.
        return
            from pair in Pairs(shard => _shards[shard].Layout is { Root: 0 } or { AgeSeasons: null or >= SeasonsMin })
            where pair.Cores <= coresMax && pair.Bytes <= bytesMax
            let joint = together[(pair.First.Id, pair.Second.Id)].Sum()
                + together[(pair.Second.Id, pair.First.Id)].Sum()
            orderby joint descending, pair.Cores, pair.Bytes
            select Merge(pair, ReshardCause.Surplus, ReshardExplanations.ForSurplus(
                (pair.First.Id, pair.Second.Id), (_shards.Length, enough), saved,
                joint * round.Snapshot.Costs.TransactionCpuSeconds));
    }

    private IEnumerable<Pair> Pairs(Func<int, bool> isCandidate)
    {
        var shards = needs.All.Where(shard => isCandidate(shard) && rules.MayChange(shard))
            .Where(shard => _shards[shard].Layout!.SpreadSeconds is null)
            .OrderBy(shard => _shards[shard].Layout!.FirstSlot).ToList();
        return
            from each in shards.Zip(shards.Skip(1))
            where _shards[each.First].Layout!.LastSlot + 1 == _shards[each.Second].Layout!.FirstSlot
            let added = needs.HighestCores(each.Second)
            let pair = new Pair(_shards[each.First], _shards[each.Second], needs.HighestCores(each.First) + added)
            where pair.Bytes <= MergedFill * round.Policy.Limits.ShardBytesMax
                && pair.Cores <= 0.5 * needs.LoopCores(each.First)
                && rules.HasRoom(each.First, pair.Bytes + pair.Second.SizeBytes) && HasCpu(each.First, added)
            select pair;
    }

    private double EvenPiece(Func<int, double> amountOf) => needs.All.Sum(amountOf) / Math.Max(1, needs.Enough);

    /// <summary>What all replicas would save if the writes were spread evenly over that many shards.</summary>
    private double SavedCores(int shards)
    {
        var batching = new WriteBatching(_shards, round.Snapshot.Costs);
        var now = needs.All.Sum(shard => batching.Cores(needs.SustainedWrites(shard)));
        var merged = shards * batching.Cores(needs.All.Sum(needs.SustainedWrites) / shards);
        return (now - merged) * _shards.Average(shard => shard.Replicas.Length);
    }

    /// <summary>A merge brings the second shard to the first one's nodes, which must not be overloaded by it.</summary>
    private bool HasCpu(int shard, double cores) => Array.TrueForAll(
        round.Holders(shard), node => _cpu.Peak(node) + (cores / _cpu.Capacity(node)) <= _cpu.Limit);

    private ReshardProposal Merge(Pair pair, ReshardCause cause, string explanation) =>
        new(ReshardKind.Merge, [pair.First.Id, pair.Second.Id], [], cause, explanation, round.NowMs)
        {
            NeedsApproval = pair.JoinsBootstrapShards,
        };

    private sealed record Pair(ShardLoad First, ShardLoad Second, double Cores)
    {
        public long Bytes => First.SizeBytes + Second.SizeBytes;
        public bool JoinsBootstrapShards => First.Layout!.Root == 0 || First.Layout.Root != Second.Layout!.Root;
    }
}
