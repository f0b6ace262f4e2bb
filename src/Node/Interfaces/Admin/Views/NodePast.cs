using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>What stands before a node's forecast: its measured load, and the moves that changed it.</summary>
internal static class NodePast
{
    /// <summary>More points than that are more than a screen shows.</summary>
    private const int PointsMax = 360;

    private const int MinuteSeconds = 60;
    private static readonly LoadMeasure s_cpu = new(LoadMetric.CpuShare);

    /// <summary>Minutes, or forecast steps where these are shorter: every controller has them.</summary>
    public static int StepSeconds(LoadKeeper loads) => Math.Min(MinuteSeconds, loads.StepSeconds);

    /// <summary>CPU share in the closed steps since then.</summary>
    public static LoadSeries Cpu(LoadKeeper loads, int node, long sinceMs)
    {
        var step = StepSeconds(loads);
        return loads.Series(new MeasureKey(SeriesKind.Node, node, s_cpu), step, PointsMax, sinceMs / (step * 1000L));
    }

    /// <summary>Null where nothing was measured.</summary>
    public static NodePastView? Load(ClusterReading reading, int node, long reachMs)
    {
        var series = Cpu(reading.Loads, node, reading.UnixMs - reachMs);
        return series.Values.Length == 0 ? null : new NodePastView(
            series.StartUnixMs, series.StepSeconds,
            [.. series.Values.Select(value => float.IsFinite(value) ? Math.Round(value, 4) : (double?)null)]);
    }

    public static IReadOnlyList<NodeMoveView> Moves(
        ClusterReading reading, ControllerRound round, int node, long sinceMs)
    {
        var made = reading.View.Migrations
            .Where(move => (move.From == node || move.To == node)
                && (!move.IsOver || (move.Stage == MigrationStage.Done && move.EndedMs >= sinceMs)))
            .Select(move => new NodeMoveView(
                move.IsOver ? move.EndedMs : reading.UnixMs, move.IsOver ? "done" : "running", move.Shard,
                Words.Of(move.Kind), reading.NameOf(move.From), reading.NameOf(move.To)));
        var coming = round.Decision.Recommendations
            .Where(row => row.From.Value == node || row.To.Value == node)
            .Select(row => new NodeMoveView(
                Math.Max(row.ExecuteAtMs, reading.UnixMs), StateOf(reading, round, row), row.Shard.Value,
                Words.Of(row.Kind), reading.NameOf(row.From.Value), reading.NameOf(row.To.Value)));
        return [.. made.Concat(coming).OrderBy(move => move.UnixMs)];
    }

    private static string StateOf(ClusterReading reading, ControllerRound round, Recommendation row) =>
        RecommendationKeeper.MayStart(
            round.Snapshot.Policy, row, RecommendationKeeper.RecordOf(reading.View, row), round.AtMs)
            ? "planned" : "proposed";
}
