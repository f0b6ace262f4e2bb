using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Events;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>What commands do to the recommendations on record. The two halves of a swap are numbered, approved, vetoed,
/// started and forgotten together, whichever of them a command names.</summary>
internal static class RecommendationLedger
{
    public static MetaResult Note(MetaChange change, NoteProposals proposals)
    {
        foreach (var id in proposals.Gone)
        {
            if (RecommendationRules.Find(change.State, id) is { State: RecommendationState.Proposed } record)
                Halves(change, record).ForEach(change.Forget);
        }
        foreach (var proposal in proposals.New)
        {
            var isKnown = RecommendationRules.Open(change.State, proposal.Move) is not null;
            if (!isKnown && !RecommendationRules.IsVetoed(change.State, proposal, change.NowMs))
                change.Set(RecommendationRules.Proposal(Next(change), proposal, change.NowMs));
        }
        return MetaResult.Success;
    }

    /// <summary>The recommendation that a move carries out, numbered now if it was not: then it began in the round that
    /// first proposed it.</summary>
    public static long Begin(MetaChange change, StartMigration start)
    {
        var move = RecommendationRules.MoveOf(start);
        var record = RecommendationRules.Open(change.State, move) ?? RecommendationRules.Proposal(
            Next(change), new NewProposal(move, start.Recommended!.Cause.IsOrder()), change.NowMs);
        change.Set(RecommendationRules.Started(record, start, change.State.Cluster!.NextMigration, change.NowMs));
        return record.Id;
    }

    public static MetaResult Approve(MetaChange change, ApproveRecommendation approve)
    {
        if (RecommendationRules.Refuse(change.State, approve, change.NowMs) is { } reason)
            return MetaResult.Refused(reason);
        var halves = Halves(change, change.State.Recommendations[approve.Id]);
        foreach (var record in halves)
        {
            change.Set(record with
            {
                State = RecommendationState.Approved,
                SinceMs = change.NowMs,
                ApprovedUntilMs = Math.Min(approve.UntilMs, approve.LatestMs),
                ApprovalLatestMs = approve.LatestMs,
            });
        }
        return change.Record(EventOf(EventTypes.RecommendationApproved, halves));
    }

    public static MetaResult Keep(MetaChange change, KeepApproval keep)
    {
        if (RecommendationRules.Find(change.State, keep.Id) is not { State: RecommendationState.Approved } known)
            return MetaResult.Refused($"recommendation {keep.Id} is not approved");
        foreach (var record in Halves(change, known))
        {
            change.Set(record with
            {
                ApprovedUntilMs = Math.Max(record.ApprovedUntilMs, Math.Min(keep.UntilMs, record.ApprovalLatestMs)),
            });
        }
        return MetaResult.Success;
    }

    public static MetaResult End(MetaChange change, EndApproval end)
    {
        if (RecommendationRules.Find(change.State, end.Id) is not { State: RecommendationState.Approved } known
            || known.IsApprovedAt(change.NowMs))
        {
            return MetaResult.Refused($"recommendation {end.Id} has no expired approval");
        }
        var halves = Halves(change, known);
        foreach (var record in halves)
        {
            change.Set(record with
            {
                State = RecommendationState.Expired,
                SinceMs = change.NowMs,
                EndedMs = change.NowMs,
            });
        }
        return change.Record(EventOf(EventTypes.ApprovalExpired, halves));
    }

    public static MetaResult Veto(MetaChange change, VetoRecommendation veto)
    {
        if (RecommendationRules.Refuse(change.State, veto) is { } reason)
            return MetaResult.Refused(reason);
        var halves = Halves(change, change.State.Recommendations[veto.Id]);
        foreach (var record in halves)
        {
            change.Set(record with
            {
                State = RecommendationState.Vetoed,
                SinceMs = change.NowMs,
                EndedMs = change.NowMs,
                VetoedUntilMs = change.NowMs + (veto.Minutes * 60_000L),
                Reason = veto.Reason,
            });
        }
        return change.Record(
            EventOf(EventTypes.RecommendationVetoed, halves) with { Minutes = veto.Minutes, Detail = veto.Reason });
    }

    public static MetaResult Judge(MetaChange change, JudgeRecommendation judge)
    {
        if (RecommendationRules.Find(change.State, judge.Id)
            is not { State: RecommendationState.Done, Outcome: null } record)
        {
            return MetaResult.Refused($"recommendation {judge.Id} has no move that is waiting to be evaluated");
        }
        change.Set(record with { Outcome = judge.Outcome });
        return change.Record(EventOf(EventTypes.RecommendationEvaluated, [record]) with { Help = judge.Outcome.Help });
    }

    /// <summary>What a command about a recommendation is about: of a swap the one it names, then the other.</summary>
    private static List<RecommendationRecord> Halves(MetaChange change, RecommendationRecord record) =>
        RecommendationRules.OtherHalf(change.State.Recommendations.Values, record) is { } other
            ? [record, other] : [record];

    private static EventFields EventOf(string type, List<RecommendationRecord> halves)
    {
        var move = halves[0].Move;
        return new EventFields(type)
        {
            Recommendations = [.. halves.Select(record => record.Id)],
            Move = new EventMove(move.Kind, move.Shard, move.From, move.To, move.SwappedFor),
        };
    }

    private static long Next(MetaChange change)
    {
        var cluster = change.State.Cluster!;
        change.Set(cluster with { Recommendations = cluster.Recommendations + 1 });
        return cluster.Recommendations + 1;
    }
}
