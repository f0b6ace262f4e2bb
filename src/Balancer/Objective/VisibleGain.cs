namespace ShardStore.Balancer;

/// <summary>Whether an action for load does enough to be seen. Near the threshold the expected harm is so steep that
/// the smallest shard seems to pay for its transfer, although the change is far below what loads are known to.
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

    public static bool IsShownBy(Round round, PlannedAction action)
    {
        var (state, (_, source, target, _)) = (round.State, action.Away);
        var harm = round.Harm.Of(source);
        Span<(double Median, double Spread)> left = stackalloc (double, double)[harm.Length];
        Span<(double Median, double Spread)> right = stackalloc (double, double)[harm.Length];
        foreach (var curves in state.Resources)
        {
            curves.Read(action.AtSource(state), left);
            curves.Read(action.AtTarget(state), right);
            for (var span = 1; span < harm.Length; span++)
            {
                var relief = curves.Median(source, span) - left[span].Median;
                // A target that stays below its limit has lost nothing that anyone would notice.
                if (right[span].Median > curves.Limit)
                    relief = Math.Min(relief, curves.Median(source, span) - right[span].Median);
                if (harm[span] > round.Worth.TransferRent && relief > Least(state, curves, action, span))
                    return true;
            }
        }
        return false;
    }

    /// <summary>Stored bytes are known exactly, so any that are freed count.</summary>
    private static double Least(PlanState state, ResourceCurves curves, PlannedAction action, int span)
    {
        if (curves.IsFilled)
            return 1e-9;
        var source = action.Away.From;
        var load = curves.Median(source, span);
        var unmovable = curves.Background(source) + curves.EntryAmount(source, span);
        var explained = load - (unmovable / curves.Capacity(source));
        return action.Back is null && explained > ExplainedMin * load
            ? Math.Min(SmallReliefMin, explained / (2 * state.ShardsOf(source).Length))
            : ReliefMin;
    }
}
