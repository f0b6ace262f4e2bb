using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>Moves that went wrong: failed ones and those that did not help, each with what the cluster did about it.
/// Those that stand still are alerts, to which this has to add the same.</summary>
internal static class MoveNotices
{
    /// <summary>Such a thing does not end by itself. It is taken to be settled after so long.</summary>
    private const long HoldsMs = 15 * 60_000;

    private const string Warning = "warning";

    /// <summary>What an operator cancels did not go wrong.</summary>
    private const string Cancelled = "cancelled";

    public static IEnumerable<Notice> Of(ClusterReading reading)
    {
        var view = reading.View;
        foreach (var move in view.Migrations.Where(move => move.Stage == MigrationStage.Failed
            && move.Error != Cancelled && reading.UnixMs - move.EndedMs < HoldsMs))
            yield return OfFailure(reading, move);
        foreach (var record in view.Recommendations.Where(record => record.Outcome is { Help: MoveHelp.No } outcome
            && !RecommendationRules.IsReturn(record) && reading.UnixMs - JudgedMs(record, outcome) < HoldsMs))
            yield return OfNoHelp(reading, record);
    }

    /// <summary>What is done about the move of a shard that stands still.</summary>
    public static string OfStall(ClusterReading reading, int shard) =>
        reading.View.Active.FirstOrDefault(move => move.Shard == shard) switch
        {
            { Stage: MigrationStage.Retiring } move => $"{reading.NameOf(move.To)} has taken "
                + $"over{WhereNow(reading, shard)}. Removal of the old replica is retried until it succeeds.",
            { Stage: MigrationStage.RollingBack } =>
                $"The move is being rolled back{WhereNow(reading, shard)}. The rollback is retried until it succeeds.",
            _ => $"The shard stays where it was until the copy is complete{WhereNow(reading, shard)}. A move that "
                + "makes no progress is aborted and rolled back.",
        };

    private static Notice OfFailure(ClusterReading reading, MigrationRecord move)
    {
        var what = move.Kind == MoveKind.LeaderTransfer ? "leadership of shard" : "shard";
        return new Notice(
            new NoticeKey("moveFailed", null, move.Shard, move.Id), Warning, move.EndedMs,
            $"move m{move.Id} of {what} {move.Shard} from {reading.NameOf(move.From)} to {reading.NameOf(move.To)} "
            + $"failed: {reading.Names.In(move.Error)}")
        {
            Done = $"The move was rolled back{WhereNow(reading, move.Shard)}. {Next(reading, move.From, move.Id)}",
        };
    }

    private static Notice OfNoHelp(ClusterReading reading, RecommendationRecord record)
    {
        var move = RecommendationRules.Relieving(record);
        var measured = OutcomeViews.Measured(record) is { } came
            ? $": {reading.NameOf(move.From)} still peaked at {Words.Percent(came.SourcePeak)} of its CPU, "
                + $"{reading.NameOf(move.To)} at {Words.Percent(came.TargetPeak)}"
            : "";
        return new Notice(
            new NoticeKey("moveDidNotHelp", null, move.Shard, record.Migration), Warning,
            JudgedMs(record, record.Outcome!),
            $"move m{record.Migration} of shard {move.Shard} from {reading.NameOf(move.From)} to "
            + $"{reading.NameOf(move.To)} did not help{measured}")
        {
            Done = $"The shard was left where it is{WhereNow(reading, move.Shard)}. "
                + Next(reading, move.From, record.Migration),
        };
    }

    private static long JudgedMs(RecommendationRecord record, MoveOutcome outcome) =>
        Math.Max(record.EndedMs, outcome.ToMs);

    private static string WhereNow(ClusterReading reading, int shard) =>
        reading.View.Map.Shard(shard) is { LeaderNode: not 0 } now
            ? $"; {reading.NameOf(now.LeaderNode)} serves shard {shard}"
            : $"; shard {shard} currently has no leader";

    /// <summary>What relieves that node since, or is about to.</summary>
    private static string Next(ClusterReading reading, int from, long after)
    {
        if (reading.View.Migrations.LastOrDefault(move => move.Id > after && move.From == from) is { } later)
        {
            return $"Move m{later.Id} of shard {later.Shard} to {reading.NameOf(later.To)} has been started since "
                + $"({later.Stage}).";
        }
        return reading.View.Recommendations.FirstOrDefault(record => record.IsOpen && record.Move.From == from)
            is { } open
            ? $"The balancer proposes another: {reading.Names.In(RecommendationRules.Deed(open.Move))} "
                + $"(recommendation {open.Id})."
            : $"No other move off {reading.NameOf(from)} is planned; `ctl why m{after}` has the details.";
    }
}
