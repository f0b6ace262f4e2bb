using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Gathers from the load history what came of moves, and has them judged. Every controller has the same
/// history, so it does not matter which one judges.</summary>
internal sealed class OutcomeWatch(LoadKeeper loads)
{
    private const int MinuteSeconds = 60;

    /// <summary>A bucket is replicated and closed within that many of its widths.</summary>
    private const int BucketsLate = 2;

    /// <summary>Minutes are kept for four hours; a step of the forecasts may be shorter in a replay.</summary>
    private int WidthSeconds => Math.Min(MinuteSeconds, loads.StepSeconds);

    /// <summary>What came of a move that is done, or "cannot tell yet". Of a swap both halves have the verdict on what
    /// they did together; where one of them failed the other is judged alone.</summary>
    public MoveOutcome Judge(RecommendationRecord record, MetaView view, long nowMs)
    {
        var expected = record.Expected!;
        var window = WindowOf(record, view);
        var isAlone = false;
        if (RecommendationRules.OtherHalf(view.Recommendations, record) is { } other)
        {
            if (other.IsOpen)
                return new MoveOutcome(MoveHelp.CannotTellYet);
            isAlone = other.State == RecommendationState.Failed;
        }
        // It brought load to the node that was to be relieved.
        if (isAlone && RecommendationRules.IsReturn(record))
            return new MoveOutcome(MoveHelp.No) { FromMs = window.FromMs, ToMs = window.ToMs };
        expected = isAlone ? expected with { Return = null } : expected;
        var knownUntilMs = nowMs - (BucketsLate * WidthSeconds * 1000L);
        if (knownUntilMs < window.ToMs)
            return OutcomeRule.Judge(expected, window, new OutcomeMeasures(WidthSeconds, []) { KnownUntilMs = 0 });
        // Of a window that begins before the minutes that are kept, the steps of the forecasts are still there.
        var measured = Read(record, view, window, WidthSeconds);
        if (!measured.ReachesBackTo(window.FromMs))
            measured = Read(record, view, window, loads.StepSeconds);
        return OutcomeRule.Judge(expected, window, measured.Into(knownUntilMs));
    }

    /// <summary>The time that is judged; it ends when the shard, or one of the two that changed places, moves again.
    /// </summary>
    public static OutcomeWindow WindowOf(RecommendationRecord record, MetaView view)
    {
        var other = RecommendationRules.OtherHalf(view.Recommendations, record);
        var again = view.Migrations.FirstOrDefault(
            migration => (migration.Shard == record.Move.Shard || migration.Shard == other?.Move.Shard)
                && migration.Id > record.Migration && migration.Id != other?.Migration);
        return OutcomeRule.WindowOf(
            record.Expected!, Math.Max(record.EndedMs, other?.EndedMs ?? 0), again?.StartedMs);
    }

    private MeasuredSteps Read(RecommendationRecord record, MetaView view, OutcomeWindow window, int widthSeconds)
    {
        var first = window.FromMs / (widthSeconds * 1000L);
        LoadSeries Of(MeasureKey key) => loads.Series(key, widthSeconds, firstBucket: first);
        var ops = new Dictionary<int, LoadSeries>();
        LoadSeries OpsOf(int shard) => ops.TryGetValue(shard, out var known)
            ? known
            : ops[shard] = Of(new MeasureKey(SeriesKind.Shard, shard, LoadMeasure.Ops));
        double Taken(MoveExpectation expected, int shard, long startMs) =>
            (expected.SourceSharePerOp * Known(OpsOf(shard), startMs)) - (expected.Return is { } back
                ? back.SourceSharePerOp * Known(OpsOf(back.Shard.Value), startMs)
                : 0);
        var move = RecommendationRules.Relieving(record);
        var later = view.Recommendations.Where(other => other.State == RecommendationState.Done
            && other.Move.From == move.From && other.Migration > record.Migration && other.Expected is not null
            && !RecommendationRules.IsReturn(other)).ToArray();
        return new MeasuredSteps(
            widthSeconds, Of(CpuOf(move.From)), Of(CpuOf(move.To)), OpsOf(move.Shard),
            startMs => later.Where(other => other.EndedMs <= startMs)
                .Sum(other => Taken(other.Expected!, other.Move.Shard, startMs)))
        {
            Returned = move.SwappedFor > 0 ? OpsOf(move.SwappedFor) : null,
        };
    }

    private static MeasureKey CpuOf(int node) =>
        new(SeriesKind.Node, node, new LoadMeasure(LoadMetric.CpuShare));

    private static double Known(LoadSeries series, long startMs) =>
        MeasuredSteps.At(series, startMs) is var value && double.IsFinite(value) ? value : 0;

    /// <summary>Series of different ends laid beside each other by time.</summary>
    private sealed record MeasuredSteps(
        int WidthSeconds, LoadSeries Source, LoadSeries Target, LoadSeries Ops, Func<long, double> Later)
    {
        /// <summary>Ops of the shard that came back in a swap.</summary>
        public LoadSeries? Returned { get; init; }

        public bool ReachesBackTo(long unixMs) =>
            Source.Values.Length > 0 && Source.StartUnixMs <= unixMs + (WidthSeconds * 1000L);

        public OutcomeMeasures Into(long knownUntilMs)
        {
            var steps = new OutcomeStep[Source.Values.Length];
            for (var i = 0; i < steps.Length; i++)
            {
                var startMs = Source.StartUnixMs + (i * WidthSeconds * 1000L);
                steps[i] = new OutcomeStep(
                    startMs, Source.Values[i], At(Target, startMs), At(Ops, startMs), Later(startMs))
                {
                    ReturnOps = Returned is { } returned ? At(returned, startMs) : 0,
                };
            }
            return new OutcomeMeasures(WidthSeconds, steps) { KnownUntilMs = knownUntilMs };
        }

        public static double At(LoadSeries series, long startMs)
        {
            var place = (startMs - series.StartUnixMs) / (series.StepSeconds * 1000L);
            return startMs >= series.StartUnixMs && place < series.Values.Length ? series.Values[place] : double.NaN;
        }
    }
}
