namespace ShardStore.Balancer;

/// <summary>Finds the split that saves the most points on nodes that moves alone leave overloaded.</summary>
internal sealed class OverloadSplits(Round round, ReshardRules rules)
{
    /// <summary>A shard that takes less than this part of a node's limit is small enough to move as it is.</summary>
    public const double LargeShare = 0.25;

    /// <summary>An overload that is only forecast must exceed the limit by this part of the node. Later decisions
    /// usually remove a smaller one with moves, since a trial can move each shard only once.</summary>
    private const double ForecastExcessMin = 0.08;

    /// <summary>A split must take at least this part of a node's limit out of the busiest piece. It does not if nearly
    /// all of the load is in one slot.</summary>
    private const double ReliefMin = 0.05;

    /// <summary>A split must remove this part of its node's harm. Smaller differences between two trials are often an
    /// accident of the order in which moves were found.</summary>
    private const double GainShareMin = 0.2;

    /// <summary>The last span of the horizon is assumed to last this part of the horizon longer, and at least this many
    /// times as long as the split and its moves take.</summary>
    private const double TailShare = 0.25;
    private const double TailLeads = 4;

    /// <summary>A split starts ahead of the overload by this many times what it and its moves take, plus this part of
    /// the horizon, because a peak may come early or need a second split.</summary>
    private const double LeadFactor = 2;
    private const double MarginShare = 0.25;

    /// <summary>Each trial plans the whole cluster again, so a large cluster gets fewer of them.</summary>
    private const int CandidatesMax = 3;
    private const int ShardsPerCandidate = 2000;

    private readonly PlanTimes _times = round.State.Grid.Times;
    private readonly double _horizon = 60 * round.Policy.Triggers.HorizonMinutes;

    /// <param name="recommender">Has planned the round's moves.</param>
    public ReshardProposal? Find(Recommender recommender)
    {
        if (!Candidates(round, recommender).Any())
            return null;
        var whole = new PlanTrial(round, round.State.Shards);
        var count = Math.Clamp(CandidatesMax * ShardsPerCandidate / round.State.Shards.Length, 1, CandidatesMax);
        (double Gain, ReshardProposal? Proposal) best = (0, null);
        foreach (var candidate in Candidates(whole.Round, whole.Recommender).DistinctBy(it => it.Shard).Take(count))
        {
            foreach (var pieces in candidate.Options)
            {
                if (Price(whole, candidate, pieces) is var priced && priced.Gain > best.Gain)
                    best = priced;
            }
        }
        return best.Proposal;
    }

    /// <summary>For each node that stays over a limit, worst first, its largest shard that a split would divide.
    /// </summary>
    private IEnumerable<Candidate> Candidates(Round planned, Recommender recommender)
    {
        var state = planned.State;
        return
            from node in Enumerable.Range(0, state.Nodes.Length)
            from curves in state.Resources
            where !curves.IsFilled && curves.Peak(node) > curves.Limit && recommender.IsBelieved(node)
            orderby curves.Peak(node) descending
            from candidate in CandidatesOn(state, curves, node).Take(1)
            select candidate;
    }

    private IEnumerable<Candidate> CandidatesOn(PlanState state, ResourceCurves curves, int node)
    {
        var span = Enumerable.Range(1, _times.Count - 1).MaxBy(span => curves.Median(node, span));
        var isOver = curves.Median(node, 0) > curves.Limit && (curves != state.Cpu
            || state.Nodes[node].RecentCpu.All(cpu => cpu > curves.Limit));
        if (curves.Median(node, span) <= curves.Limit + (isOver ? 0 : ForecastExcessMin))
            yield break;
        var room = curves.Limit * curves.Capacity(node);
        var large = state.ShardsOf(node).ToArray()
            .Select(shard => (Share: curves.Amount(shard, state.HolderRole(shard, node), span) / room, Shard: shard))
            .Where(it => it.Share >= LargeShare && rules.MaySplit(it.Shard)).OrderDescending();
        foreach (var (share, shard) in large)
        {
            var layout = state.Shards[shard].Layout!;
            var slots = new SlotShares(layout);
            // Three pieces are enough to isolate a hot slot.
            int[] counts = [2, slots.HottestShare > 0.5 ? 3 : ReshardRules.PiecesMax];
            // The halves of a shard that fills a node and is still growing might have to be split during the peak.
            var mayOutgrowHalves = span == _times.Count - 1 && share + (curves.Background(node) / room) > 1;
            var options = counts.Skip(mayOutgrowHalves ? 1 : 0).Select(count => ShardPieces.Of(layout, slots, count))
                .Where(pieces => share * (1 - pieces.Shares.Max()) >= ReliefMin)
                .DistinctBy(pieces => pieces.Cuts.Length).ToList();
            if (options.Count > 0)
                yield return new Candidate(shard, node, curves, options);
        }
    }

    private (double Gain, ReshardProposal? Proposal) Price(PlanTrial whole, Candidate candidate, ShardPieces pieces)
    {
        var (shards, (shard, node, curves, _)) = (round.State.Shards, candidate);
        var parent = shards[shard];
        var lead = ReshardCosts.Seconds(parent.SizeBytes) + round.Snapshot.DecisionSeconds
            + round.Snapshot.DelaySeconds
            + (parent.SizeBytes / (round.Snapshot.CopyBytesPerSecond ?? round.Policy.Limits.BytesPerSecondMax));
        var over = Enumerable.Range(1, _times.Count - 1).First(span => curves.Median(node, span) > curves.Limit);
        var start = Math.Max(0, _times.End(over - 1) - (LeadFactor * lead) - (MarginShare * _horizon));
        var seconds = SecondsFrom(start + lead, Math.Max(TailShare * _horizon, TailLeads * lead));
        var cost = (round.Worth.EffortWeight * ReshardCosts.Points(parent, pieces.Shares.Length))
            + CopyHarm(parent, start);
        var before = whole.PointsOf(node, seconds);
        if (before <= cost)
            return default;
        var batching = new WriteBatching(shards, round.Snapshot.Costs);
        var children = pieces.Children(parent, firstId: shards[^1].Id.Value + 1)
            .Select(child => batching.Charge(child, parent));
        var split = new PlanTrial(round, shards.Where(other => other.Id != parent.Id).Concat(children));
        var saved = whole.Points(seconds) - split.Points(seconds);
        if (saved < GainShareMin * before)
            return default;
        var text = ReshardExplanations.ForOverload(
            round.State.NameOf(node), curves.Resource, _times.End(over - 1), parent.Id, pieces);
        return (saved - cost, new ReshardProposal(
            ReshardKind.Split, [parent.Id], pieces.Cuts, ReshardCause.Overload, text,
            round.NowMs + (long)(1000 * start)));
    }

    /// <summary>For how long each span counts once the pieces have moved.</summary>
    private double[] SecondsFrom(double ready, double tail)
    {
        var seconds = new double[_times.Count];
        for (var span = 1; span < seconds.Length; span++)
            seconds[span] = Math.Clamp(_times.End(span) - ready, 0, _times.Seconds(span));
        seconds[^1] += tail;
        return seconds;
    }

    /// <summary>The points that the copy's CPU adds on the nodes of all replicas.</summary>
    private double CopyHarm(ShardLoad parent, double start)
    {
        var seconds = ReshardCosts.CopySeconds(parent.SizeBytes);
        var gains = new double[_times.Count];
        foreach (var replica in parent.Replicas)
        {
            round.State.TryNode(replica.Node, out var node);
            round.Harm.AddGains(
                NodeChange.None(node), gains, ReshardCosts.CpuSecondsPerByte * ReshardCosts.BytesPerSecond);
        }
        return -seconds * gains[_times.After(start + (0.5 * seconds))];
    }

    private sealed record Candidate(int Shard, int Node, ResourceCurves Curves, List<ShardPieces> Options);
}
