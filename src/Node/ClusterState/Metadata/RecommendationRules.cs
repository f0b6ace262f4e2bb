using System.Globalization;
using ShardStore.Balancer;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>What may be done with recommendations, and what they are afterwards. Pure, since every node must come to
/// the same.</summary>
public static class RecommendationRules
{
    /// <summary>A week: who wants a shard to stay for longer pins it in the policy.</summary>
    public const int VetoMinutesMax = 7 * 24 * 60;

    public static string? Refuse(MetaState state, ApproveRecommendation approve, long nowMs)
    {
        if (Find(state, approve.Id) is not { } record)
            return Unknown(approve.Id);
        if (RefuseApproval(record) is { } reason)
            return reason;
        return approve.UntilMs > nowMs ? null : $"recommendation {record.Id} expired at {Time(approve.UntilMs)}";
    }

    /// <summary>Why a recommendation cannot be approved whatever the policy says, or null.</summary>
    public static string? RefuseApproval(RecommendationRecord record)
    {
        if (record.IsDrain)
            return $"recommendation {record.Id} is part of a drain or of maintenance, which needs no approval";
        return record.State == RecommendationState.Proposed ? null : $"{Told(record)}; only a proposal can be approved";
    }

    public static string? Refuse(MetaState state, VetoRecommendation veto)
    {
        if (Find(state, veto.Id) is not { } record)
            return Unknown(veto.Id);
        if (veto.Minutes is < 1 or > VetoMinutesMax)
            return $"minutes {veto.Minutes}: must be from 1 to {VetoMinutesMax}";
        if (record.IsDrain)
        {
            return $"recommendation {record.Id} is part of a drain or of maintenance, which an operator ordered; end "
                + "that instead";
        }
        if (record.State == RecommendationState.Executing)
            return $"{Told(record)}; it is too late for a veto, cancel the migration instead";
        return record.State is RecommendationState.Proposed or RecommendationState.Approved
            ? null
            : $"{Told(record)}; only a move that has not started can be vetoed";
    }

    /// <summary>Why a recommended move may not start now, or null. Asked when the start is applied, so that a veto that
    /// came first holds, whoever is the controller.</summary>
    public static string? Refuse(MetaState state, StartMigration start, long nowMs)
    {
        if (start.Recommended is not { } recommended || recommended.Cause.IsOrder())
            return null;
        if (VetoOf(state, start.Shard, nowMs) is { } veto)
        {
            return $"shard {start.Shard} cannot move until {Time(veto.VetoedUntilMs)}: recommendation {veto.Id} was "
                + "vetoed";
        }
        var isAllowed = !recommended.NeedsApproval || Open(state, MoveOf(start))?.IsApprovedAt(nowMs) == true;
        return isAllowed
            ? null
            : $"the move of shard {start.Shard} from node {start.From} to node {start.To} is not approved";
    }

    /// <summary>Why the halves of a swap may not start like that, or null: neither may without the other.</summary>
    public static string? RefuseHalf(StartMigration start)
    {
        var move = MoveOf(start);
        if (start.Return is { } back ? MoveOf(back).IsOtherHalfOf(move) : move.SwappedFor == 0)
            return null;
        return $"{Deed(move)} is half of a swap: the other half must start with it";
    }

    /// <summary>Why a row gets no number although it has none: its shard, or the one that is to come back for it, was
    /// vetoed after the round began.</summary>
    public static bool IsVetoed(MetaState state, NewProposal proposal, long nowMs) => !proposal.IsDrain
        && (VetoOf(state, proposal.Move.Shard, nowMs) ?? VetoOf(state, proposal.Move.SwappedFor, nowMs)) is not null;

    /// <summary>The record of the other half of a swap; null for a move that stands alone. Both were numbered by one
    /// command.</summary>
    public static RecommendationRecord? OtherHalf(
        IEnumerable<RecommendationRecord> records, RecommendationRecord record) => record.Move.SwappedFor == 0
            ? null
            : records.FirstOrDefault(
                other => other.Move.IsOtherHalfOf(record.Move) && other.ProposedMs == record.ProposedMs);

    /// <summary>Whether it is the half of a swap that came to the node which was relieved.</summary>
    public static bool IsReturn(RecommendationRecord record) =>
        record.Expected?.Return is { } back && back.Shard.Value == record.Move.Shard;

    /// <summary>The move that relieves a node: of a swap the larger half, whichever of the two is asked about.
    /// </summary>
    public static ProposedMove Relieving(RecommendationRecord record) =>
        IsReturn(record) ? record.Move.Reverse() : record.Move;

    public static RecommendationRecord? Find(MetaState state, long id) => state.Recommendations.GetValueOrDefault(id);

    /// <summary>The record of a proposal that is not over; null where the move is a new one.</summary>
    public static RecommendationRecord? Open(MetaState state, ProposedMove move) =>
        state.Recommendations.Values.FirstOrDefault(known => known.IsOpen && known.Move == move);

    public static ProposedMove MoveOf(StartMigration start) => new(start.Kind, start.Shard, start.From, start.To)
    {
        SwappedFor = start.Recommended?.SwappedFor ?? 0,
    };

    public static RecommendationRecord Proposal(long id, NewProposal proposal, long nowMs) => new()
    {
        Id = id,
        Move = proposal.Move,
        IsDrain = proposal.IsDrain,
        State = RecommendationState.Proposed,
        ProposedMs = nowMs,
        SinceMs = nowMs,
    };

    public static RecommendationRecord Started(
        RecommendationRecord record, StartMigration start, long migration, long nowMs)
    {
        var recommended = start.Recommended!;
        return record with
        {
            State = RecommendationState.Executing,
            SinceMs = nowMs,
            StartedMs = nowMs,
            Migration = migration,
            Cause = recommended.Cause,
            PolicyVersion = start.PolicyVersion ?? 0,
            Strategy = recommended.Strategy,
            ForecastMethod = recommended.ForecastMethod,
            Reason = start.Reason,
            Expected = recommended.Expected,
            Rejected = recommended.Rejected,
        };
    }

    /// <summary>The record after its migration has ended.</summary>
    public static RecommendationRecord Ended(RecommendationRecord record, MigrationRecord migration) => record with
    {
        State = migration.Stage == MigrationStage.Done ? RecommendationState.Done : RecommendationState.Failed,
        SinceMs = migration.EndedMs,
        EndedMs = migration.EndedMs,
        Bytes = migration.Bytes,
        Error = migration.Error,
        Outcome = migration.Stage != MigrationStage.Done ? null
            : record.Cause.IsOrder() ? new MoveOutcome(MoveHelp.Ordered)
            : record.Cause.IsForPlacement() ? new MoveOutcome(MoveHelp.Placement)
            : null,
    };

    /// <summary>The state in words, for refusals.</summary>
    public static string Told(RecommendationRecord record)
    {
        var what = $"recommendation {record.Id} ({Deed(record.Move)})";
        return record.State switch
        {
            RecommendationState.Proposed => $"{what} is proposed",
            RecommendationState.Approved => $"{what} is already approved until {Time(record.ApprovedUntilMs)}",
            RecommendationState.Vetoed => $"{what} is already vetoed until {Time(record.VetoedUntilMs)}",
            RecommendationState.Executing => $"{what} is being carried out by migration {record.Migration}",
            RecommendationState.Done => $"{what} was carried out by migration {record.Migration}",
            RecommendationState.Failed => $"{what} failed in migration {record.Migration}",
            _ => $"{what} was approved and expired at {Time(record.EndedMs)}",
        };
    }

    public static string Deed(ProposedMove move) => move switch
    {
        { SwappedFor: > 0, Kind: MoveKind.LeaderTransfer } =>
            $"leadership of shard {move.Shard} from node {move.From} to node {move.To} for that of shard "
            + $"{move.SwappedFor}",
        { SwappedFor: > 0 } =>
            $"shard {move.Shard} from node {move.From} to node {move.To} for leadership of shard {move.SwappedFor}",
        { Kind: MoveKind.LeaderTransfer } =>
            $"leadership of shard {move.Shard} from node {move.From} to node {move.To}",
        { Kind: MoveKind.AddReplica } => $"a new replica of shard {move.Shard} on node {move.To}",
        { Kind: MoveKind.RemoveReplica } => $"removal of the replica of shard {move.Shard} from node {move.From}",
        _ => $"shard {move.Shard} from node {move.From} to node {move.To}",
    };

    public static string Unknown(long id) =>
        $"recommendation {id} does not exist; see `ctl recommendations` and `ctl outcomes`";

    public static string Time(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs)
        .ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private static RecommendationRecord? VetoOf(MetaState state, int shard, long nowMs) =>
        state.Recommendations.Values.FirstOrDefault(known => known.Move.Shard == shard && known.IsVetoedAt(nowMs));
}
