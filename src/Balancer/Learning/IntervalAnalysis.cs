namespace ShardStore.Balancer.Learning;

/// <summary>Attributes the cost of an interval to load, to moves and to the agent, given a latency curve.</summary>
internal sealed class IntervalAnalysis(IntervalMeter meter, LatencyCurve curve)
{
    /// <summary>With a threshold this far below the policy's, all moves for load are attributed to the agent. Unit:
    /// percent of capacity.</summary>
    private const double AllMovesPercent = 10;

    private readonly double _background = curve.BackgroundOf(meter.Undisturbed.Bins());

    /// <summary>The degraded node-seconds around moves that neither load nor the background explains. Without any
    /// undisturbed second, there is nothing to compare them with.</summary>
    public double DegradedBy(MoveTally moves) => meter.Undisturbed.Bins().Length == 0 ? 0
        : moves.Seconds.Bins().Sum(bin => bin.Degraded - (bin.Seconds * curve.ChanceAt(bin.Percent, _background)));

    /// <summary>The cost of the moves that relieved load, including their effect on clients.</summary>
    public double MovePoints(BalancingPolicy policy) => ((MoveTally[])[meter.Transfers, meter.Copies]).Sum(
        moves => moves.ShareForLoad * new ObjectiveParts(DegradedBy(moves), 0, moves.Points).Points(policy.Weights));

    /// <summary>The cost of load below both the threshold and the knee, which only a wider margin can avoid.</summary>
    public double ToleratedPoints(BalancingPolicy policy)
    {
        var percentMax = Math.Min(curve.KneePercent, LoadHistogram.PercentOf(policy.CpuThreshold));
        return ObjectiveParts.WeightsOf(policy.Weights).Overload * meter.Undisturbed.Bins()
            .Where(bin => bin.Percent <= percentMax).Sum(bin => bin.Seconds * curve.ChanceAt(bin.Percent, 0));
    }

    /// <summary>A rough estimate of what the interval would have cost with the policy's own threshold. If that is
    /// higher than the agent's, there would have been fewer moves, and the busiest node would have been busier by the
    /// difference. If it is lower, the planner would have kept the busiest node at that threshold.</summary>
    public double UntunedPoints(BalancingPolicy policy)
    {
        var (own, tuned) = (
            LoadHistogram.PercentOf(policy.Triggers.Threshold), LoadHistogram.PercentOf(policy.CpuThreshold));
        var prevented = meter.Busiest.Bins().Where(bin => bin.Percent <= Math.Max(own, tuned)).Sum(bin => bin.Seconds
            * (curve.ChanceAt(Math.Min(own, bin.Percent + Math.Max(0, own - tuned)), _background)
                - curve.ChanceAt(bin.Percent, _background)));
        var extraMoves = Math.Clamp((own - tuned) / AllMovesPercent, 0, 1) * MovePoints(policy);
        return Math.Max(0, (meter.Cost + new ObjectiveParts(prevented, 0, 0)).Points(policy.Weights) - extraMoves);
    }
}
