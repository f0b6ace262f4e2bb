using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>Lists the splits and merges of a round by urgency, and lets at most one of them be due.</summary>
internal static class ReshardPlan
{
    private const int ProposalsMax = 8;
    private const long MinuteMs = 60_000;
    private const long DayMs = 24 * 60 * MinuteMs;

    /// <param name="round">With its moves counted as done.</param>
    /// <param name="recommender">Has planned those moves.</param>
    public static ImmutableArray<ReshardProposal> Of(Round round, Recommender recommender)
    {
        if (round.Policy.Splits is null or SplitMode.Off || !recommender.IsOn)
            return [];
        var rules = new ReshardRules(round);
        var needs = new ShardNeeds(round);
        var (limits, merges) = (new LimitSplits(round, rules, needs), new ShardMerges(round, rules, needs));
        // The pieces of a split in progress may be all that an overloaded node needs.
        var overload = round.Snapshot.Resharding.IsEmpty ? new OverloadSplits(round, rules).Find(recommender) : null;
        var listed = new HashSet<ShardId>();
        var proposals = new List<ReshardProposal>();
        var all = limits.ForLoops().Concat(limits.ForSize()).Concat(new GrowthSplits(round, rules, needs).Find())
            .Concat(new BurstSplits(round, rules, needs).Find())
            .Concat(merges.OfCold()).Concat(merges.OfSurplus().OrderBy(merge => merge.NeedsApproval)).Prepend(overload);
        foreach (var proposal in all)
        {
            if (proposal is null || proposal.Shards.Any(listed.Contains))
                continue;
            listed.UnionWith(proposal.Shards);
            proposals.Add(proposal with { StartMs = StartOf(round, recommender, proposal, proposals) });
            if (proposals.Count == ProposalsMax)
                break;
        }
        return [.. proposals];
    }

    private static long StartOf(
        Round round, Recommender recommender, ReshardProposal proposal, List<ReshardProposal> before)
    {
        var startMs = proposal.StartMs;
        var nextDecisionMs = round.NowMs + (long)Math.Ceiling(1000 * round.Snapshot.DecisionSeconds);
        var startsMove = round.Policy.Execution == ExecutionMode.Automatic
            && recommender.Ranked().Any(row => row.ExecuteAtMs <= round.NowMs && proposal.Shards.Contains(row.Shard));
        if (startsMove || !round.Snapshot.Resharding.IsEmpty || WaitsForCpu(round, proposal))
            startMs = Math.Max(startMs, nextDecisionMs);
        // One runs at a time, so this one waits for every more urgent one that it would delay.
        foreach (var other in before)
        {
            if (other.StartMs < startMs + DurationMs(round, proposal))
                startMs = Math.Max(startMs, other.StartMs + DurationMs(round, other));
        }
        var latestMs = startMs + DayMs;
        while (proposal.Cause != ReshardCause.Overload && round.Policy.IsQuiet(startMs) && startMs < latestMs)
            startMs += MinuteMs - (startMs % MinuteMs);
        return startMs;
    }

    /// <summary>Splits for growth and merges of cold shards wait while one of their nodes is short of CPU.</summary>
    private static bool WaitsForCpu(Round round, ReshardProposal proposal) =>
        proposal.Cause is ReshardCause.Growth or ReshardCause.Cold && proposal.Shards.Any(
            id => round.State.TryShard(id, out var shard) && Array.Exists(round.Holders(shard), round.IsShortOfCpu));

    private static long DurationMs(Round round, ReshardProposal proposal) => (long)(1000 * ReshardCosts.Seconds(
        proposal.Shards.Sum(id => round.State.TryShard(id, out var shard) ? round.State.Shards[shard].SizeBytes : 0)));
}
