namespace ShardStore.Balancer.Learning;

/// <summary>What one kind of move has cost the clients, as a ratio estimator with exponential forgetting.</summary>
/// <param name="Moves">The number of moves.</param>
/// <param name="Points">What the untuned planner charges for them.</param>
/// <param name="Degraded">The degraded node-seconds during and just after them, beyond what the load explains.</param>
/// <param name="Variance">The variance of <paramref name="Degraded"/>.</param>
public readonly record struct MoveCost(double Moves, double Points, double Degraded, double Variance)
{
    /// <summary>The weight that evidence keeps per interval, for a half-life of half a day.</summary>
    private const double Kept = 0.985;

    /// <summary>The prior is one harmless move. A price that stops all moves thus decays until they are tried again.
    /// </summary>
    private const double PriorMoves = 1;

    /// <summary>The mean number of node-seconds that a move degrades.</summary>
    public double SecondsPerMove() => Math.Max(0, Degraded) / (Moves + PriorMoves);

    /// <summary>The measured cost of a move relative to what the untuned planner charges.</summary>
    /// <param name="optimism">The probability that the true cost is at least the result.</param>
    internal double Price(ObjectiveWeights weights, double optimism)
    {
        var degraded = Degraded - (Gauss.Sigmas(optimism) * Math.Sqrt(Variance));
        if (degraded <= 0 || Moves <= 0)
            return 1;
        var charged = ActionWorth.EffortWeightOf(weights) * Points / Moves;
        return 1 + (ObjectiveParts.WeightsOf(weights).Overload * degraded / (Moves + PriorMoves) / charged);
    }

    internal MoveCost After(MoveTally tally, double degraded)
    {
        var residual = degraded - (SecondsPerMove() * tally.Moves);
        return new MoveCost(
            (Kept * Moves) + tally.Moves, (Kept * Points) + tally.Points, (Kept * Degraded) + degraded,
            (Kept * Kept * Variance) + (residual * residual));
    }
}
