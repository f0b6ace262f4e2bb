namespace ShardStore.Balancer.Learning;

/// <summary>How far below the knee the agent acts. A lower threshold trades degraded seconds for moves. Both change
/// about exponentially with the threshold, so their sum is smallest where they are about equal, and the margin follows
/// the logarithm of their recent ratio.</summary>
/// <param name="LoadPoints">The recent cost of load that the threshold tolerated.</param>
/// <param name="MovePoints">The recent cost of moves that relieved load.</param>
public readonly record struct KneeMargin(double LoadPoints, double MovePoints)
{
    /// <summary>The weight that a cost keeps per interval, for a half-life of 17 hours.</summary>
    private const double Kept = 0.99;

    /// <summary>Costs well below this hardly change the margin.</summary>
    private const double PriorPoints = 10;

    /// <summary>The margin at equal costs, and its change per factor of e, as fractions of capacity.</summary>
    private const double Balanced = 0.025;
    private const double Gain = 0.015;

    public double Share() => Math.Clamp(
        Balanced + (Gain * Math.Log((LoadPoints + PriorPoints) / (MovePoints + PriorPoints))), 0, 2 * Balanced);

    internal KneeMargin After(double loadPoints, double movePoints) =>
        new((Kept * LoadPoints) + loadPoints, Math.Max(0, (Kept * MovePoints) + movePoints));
}
