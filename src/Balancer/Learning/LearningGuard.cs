namespace ShardStore.Balancer.Learning;

/// <summary>Suspends an agent that has clearly cost more than the untuned planner would have. All costs are points per
/// node, summed over the intervals in which the agent's values applied, with older intervals counting less.</summary>
/// <param name="AgentCost">The measured cost.</param>
/// <param name="Expected">The estimated cost of the untuned planner.</param>
/// <param name="AgentIntervals">The number of those intervals.</param>
/// <param name="SuspendedIntervals">How much longer the current suspension lasts.</param>
/// <param name="Falls">The number of suspensions so far.</param>
public readonly record struct LearningGuard(
    double AgentCost, double Expected, double AgentIntervals, int SuspendedIntervals, int Falls)
{
    /// <summary>The first suspension lasts four hours. It doubles each time, up to a week.</summary>
    private const int SuspendedIntervalsMin = 16;
    private const int SuspendedIntervalsMax = 672;

    /// <summary>The weight that an interval keeps for the next one, so that about the last day counts.</summary>
    private const double Kept = 0.985;

    /// <summary>The agent is judged from its fourth interval on.</summary>
    private const double JudgedFrom = 3.5;

    /// <summary>The excess that is tolerated as chance: a share of the expected cost, plus points that grow with the
    /// square root of the intervals, for clusters in which hardly anything costs anything.</summary>
    private const double MarginShare = 0.25;
    private const double MarginPoints = 3;

    /// <summary>The guard after an interval in which the agent's values applied.</summary>
    public LearningGuard AfterTuned(double cost, double expected)
    {
        var next = Add(cost, expected, intervals: 1);
        var tolerated = ((1 + MarginShare) * next.Expected) + (MarginPoints * Math.Sqrt(next.AgentIntervals));
        if (next.AgentIntervals < JudgedFrom || next.AgentCost <= tolerated)
            return next;
        var suspended = Math.Min(SuspendedIntervalsMin << Math.Min(Falls, 16), SuspendedIntervalsMax);
        return new LearningGuard(0, 0, 0, suspended, Falls + 1);
    }

    /// <summary>The guard after an interval in which the policy's own values applied.</summary>
    public LearningGuard AfterUntuned() => Add(0, 0, intervals: 0);

    private LearningGuard Add(double cost, double expected, int intervals) => new(
        (Kept * AgentCost) + cost, (Kept * Expected) + expected, (Kept * AgentIntervals) + intervals,
        Math.Max(0, SuspendedIntervals - 1), Falls);
}

/// <summary>Whether the agent's values apply, or why the policy's own do.</summary>
public enum KnobHand : byte
{
    Agent = 1,
    /// <summary>The guard has suspended the agent.</summary>
    OwnAfterFall = 3,
    OwnInShadow = 4,
    /// <summary>An operator is waiting for a node to drain, which a lower threshold could delay.</summary>
    OwnWhileDraining = 5,
}
