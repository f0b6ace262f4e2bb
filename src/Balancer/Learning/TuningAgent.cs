namespace ShardStore.Balancer.Learning;

/// <summary>
/// Tunes the planner by model-based Bayesian reinforcement learning. The planner can already predict the load that a
/// move leads to, but it only guesses what load and moves cost the clients. The agent learns that reward function from
/// measurements (<see cref="KneeBelief"/>, <see cref="MoveCost"/>), and passes an optimistic estimate of it to the
/// planner as a threshold and prices (<see cref="KnobChoice"/>). Every second of every node is a sample, whereas a
/// model-free learner would get one noisy reward per interval. The learning is off-policy, so it continues in shadow
/// mode and during a suspension. Not thread-safe.
/// </summary>
public sealed class TuningAgent(LearningState state)
{
    private const double IntervalSecondsMin = 5;
    private const double IntervalSecondsMax = 900;
    private const double IntervalsPerHorizon = 4;

    private IntervalMeter? _meter;
    private bool _isDraining;

    public LearningState State { get; private set; } = state;

    /// <summary>The time between two choices. A replay that is faster than the clock shortens the horizon.</summary>
    public static double IntervalSeconds(BalancingPolicy policy) => Math.Clamp(
        60 * policy.Triggers.HorizonMinutes / IntervalsPerHorizon, IntervalSecondsMin, IntervalSecondsMax);

    public static KnobHand HandOf(BalancingPolicy policy, LearningState state, bool isDraining) =>
        policy.Learning != LearningMode.Live ? KnobHand.OwnInShadow
        : state.Guard.SuspendedIntervals > 0 ? KnobHand.OwnAfterFall
        : isDraining ? KnobHand.OwnWhileDraining
        : KnobHand.Agent;

    public KnobHand HandUnder(BalancingPolicy policy) => HandOf(policy, State, _isDraining);

    /// <summary>The policy to plan with.</summary>
    public BalancingPolicy Tune(BalancingPolicy policy) =>
        (HandUnder(policy) == KnobHand.Agent ? State.Choice : TuningKnobs.Neutral).Apply(policy);

    /// <summary>Records the feedback for the <paramref name="seconds"/> that end now.</summary>
    /// <param name="seen">The nodes, shards, moves and policy. Forecasts are not needed.</param>
    public void Observe(ClusterSnapshot seen, IReadOnlyList<NodeOutcome> outcomes, long nowMs, double seconds)
    {
        if (seen.Policy.Agent.LatencyTargetMs is var target && target != State.LatencyTargetMs)
            (State, _meter) = (new LearningState { LatencyTargetMs = target }, null);
        _meter ??= new IntervalMeter(nowMs - (long)(1000 * seconds));
        _meter.Add(seen, outcomes, nowMs, seconds);
        _isDraining = seen.Nodes.Any(node => node.IsLeaving
            && seen.Shards.Any(shard => shard.Replicas.Any(replica => replica.Node == node.Id)));
    }

    /// <summary>If an interval is complete, learns from it and makes the next choice.</summary>
    /// <param name="seen">What the planner sees, with the policy from <see cref="Tune"/>.</param>
    public bool TryLearn(ClusterSnapshot seen)
    {
        var policy = seen.Policy;
        if (_meter is not { } meter || meter.Seconds < IntervalSeconds(policy))
            return false;
        _meter = new IntervalMeter(meter.CountedUntilMs);
        var next = State.WithMix(meter.WriteShare).WithEvidence(meter.Undisturbed.Bins());
        var (analysis, nodes) = (new IntervalAnalysis(meter, next.Belief.MostLikely()), seen.Nodes.Length);
        next = next with
        {
            Transfers = next.Transfers.After(meter.Transfers, analysis.DegradedBy(meter.Transfers)),
            Copies = next.Copies.After(meter.Copies, analysis.DegradedBy(meter.Copies)),
            Margin = next.Margin.After(analysis.ToleratedPoints(policy), analysis.MovePoints(policy)),
            Guard = policy.Tuning == TuningKnobs.Neutral ? next.Guard.AfterUntuned() : next.Guard.AfterTuned(
                meter.Cost.Points(policy.Weights) / nodes, analysis.UntunedPoints(policy) / nodes),
        };
        var busiestCpu = meter.Busiest.Bins().LastOrDefault().Percent / 100.0;
        State = next with { Choice = KnobChoice.Next(next, seen, busiestCpu) };
        return true;
    }
}
