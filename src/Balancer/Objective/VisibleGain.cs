namespace ShardStore.Balancer;

/// <summary>Whether an action for load does enough to be seen. Near the threshold the expected harm is so steep that
/// the smallest shard seems to pay for its transfer, although the change is far below what loads are known to. An
/// action that takes its target over the limit must also gain more than the errors of the estimates.
/// </summary>
internal static class VisibleGain
{
    /// <summary>The part of a node's capacity by which the fuller of the two nodes must get emptier.</summary>
    public const double ReliefMin = 0.01;

    /// <summary>A node whose shards make up at least this part of its load can be relieved by many small moves.
    /// There a move needs only <see cref="SmallReliefMin"/>, or half of the node's mean replica if that is less.
    /// </summary>
    private const double ExplainedMin = 0.5;
    private const double SmallReliefMin = 0.0025;

    /// <summary>The CPU that is attributed to a shard bounds its cost, however little the cost model knows.</summary>
    private const double CostErrorMax = 0.3;

    /// <summary>Every move costs a busy node CPU, so it must gain this many times the noise of the load.</summary>
    private const double GainSigmas = 2;

    /// <summary>A gain is small if it is less than this part of the node's largest shard.</summary>
    private const double SmallShare = 0.25;

    /// <summary>An action is a precaution unless the load exceeds the limit by this part of its spread. That may be a
    /// false alarm, so a transfer must move this larger part of the largest shard, and a copy must gain more than the
    /// errors.</summary>
    private const double PrecautionSigmas = 0.25;
    private const double SmallPrecautionShare = 0.6;

    public static bool IsShownBy(Round round, PlannedAction action)
    {
        var (state, (_, source, target, _)) = (round.State, action.Away);
        Span<double> harm = stackalloc double[state.Grid.Times.Count];
        Span<(double Median, double Spread)> left = stackalloc (double, double)[harm.Length];
        Span<(double Median, double Spread)> right = stackalloc (double, double)[harm.Length];
        foreach (var curves in state.Resources)
        {
            // Every copy frees disk space, which does not help a node that is short of something else.
            round.Harm.Read(curves, source, harm);
            curves.Read(action.AtSource(state), left);
            curves.Read(action.AtTarget(state), right);
            for (var span = 1; span < harm.Length; span++)
            {
                var relief = curves.Median(source, span) - left[span].Median;
                var filled = right[span].Median + LullOf(state, curves, target);
                // If the two nodes differ by no more than their noise, the next samples may send the load back.
                var noise = NoiseOf(curves, source) + NoiseOf(curves, target);
                if (curves.Noise[source] > 0 && filled > curves.Median(source, span) - noise)
                    continue;
                // A target that stays below its limit has lost nothing that anyone would notice.
                if (filled > curves.Limit)
                {
                    var doubt = DoubtOf(state, curves, source, target) + (CostError(round, curves, action) * relief);
                    relief = Math.Min(relief, curves.Median(source, span) - filled - doubt);
                }
                if (harm[span] > round.Worth.TransferRent
                    && relief > Least(state, curves, action, span, left[span].Spread))
                    return true;
            }
        }
        return false;
    }

    /// <summary>The highest load to which a chain that relieves the source may raise another node.</summary>
    public static double TargetMax(PlanState state, ResourceCurves curves, int source, int target) =>
        Math.Max(curves.Limit, curves.Peak(source) - DoubtOf(state, curves, source, target))
        - LullOf(state, curves, target);

    /// <summary>By how much a node must exceed its limit to be worth a chain.</summary>
    public static double ChainExcessMin(PlanState state, ResourceCurves curves, int node) =>
        SurgeOf(state, curves, node) + (GainSigmas * NoiseOf(curves, node));

    /// <summary>The part of a node's present load that may pass by itself.</summary>
    private static double SurgeOf(PlanState state, ResourceCurves curves, int node) =>
        curves == state.Cpu ? Math.Max(0, state.Nodes[node].CpuSurge) : 0;

    /// <summary>The load that may return to a node by itself.</summary>
    private static double LullOf(PlanState state, ResourceCurves curves, int node) =>
        curves == state.Cpu ? Math.Max(0, -state.Nodes[node].CpuSurge) : 0;

    /// <summary>By how much the measurements may overstate the difference between two nodes.</summary>
    private static double DoubtOf(PlanState state, ResourceCurves curves, int source, int target) =>
        SurgeOf(state, curves, source) + NoiseOf(curves, source) + NoiseOf(curves, target);

    private static double NoiseOf(ResourceCurves curves, int node) => curves.Noise[node] / curves.Capacity(node);

    /// <summary>Two standard errors of the cost of the shard that moves, as a share of that cost.</summary>
    private static double CostError(Round round, ResourceCurves curves, PlannedAction action)
    {
        var (costs, demand) = (round.Snapshot.Costs, round.State.Shards[action.Away.Shard].Demand);
        return curves == round.State.Cpu && costs.Errors is { } errors && costs.LeaderCores(demand) is > 0 and var cores
            ? Math.Min(CostErrorMax, 2 * errors.LeaderCores(demand) / cores)
            : 0;
    }

    /// <summary>Stored bytes are known exactly, so any that are freed count.</summary>
    private static double Least(PlanState state, ResourceCurves curves, PlannedAction action, int span, double spread)
    {
        if (curves.IsFilled)
            return 1e-9;
        var source = action.Away.From;
        var load = curves.Median(source, span);
        var unmovable = curves.Background(source) + curves.EntryAmount(source, span);
        var explained = load - (unmovable / curves.Capacity(source));
        var least = action.Back is null && explained > ExplainedMin * load
            ? Math.Min(SmallReliefMin, explained / (2 * state.ShardsOf(source).Length))
            : ReliefMin;
        if (curves.Noise[source] == 0)
            return least;
        // A gain within the errors of the measurements or the forecast counts only if there are no larger shards.
        var largest = 0.0;
        foreach (var shard in state.ShardsOf(source))
            largest = Math.Max(largest, curves.Amount(shard, state.HolderRole(shard, source), span));
        var error = Math.Max(GainSigmas * NoiseOf(curves, source), spread);
        var isPrecaution = load < curves.Limit + (PrecautionSigmas * spread);
        if (isPrecaution && action.Slower.Kind.CopiesData())
            return Math.Max(least, error);
        var small = (isPrecaution ? SmallPrecautionShare : SmallShare) * largest / curves.Capacity(source);
        return Math.Max(least, Math.Min(error, small));
    }
}
