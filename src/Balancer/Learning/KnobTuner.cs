using ShardStore.Balancer.Learning.Backtesting;
using ShardStore.Balancer.Simulation;

namespace ShardStore.Balancer.Learning;

/// <summary>Turns the knobs of one cluster: looks at every snapshot, and each quarter of an hour settles what the last
/// one cost, asks the agent, and lets the guard decide whose values are in force. Owned by one caller at a time.
/// </summary>
public sealed class KnobTuner : ILaneKnobs
{
    /// <summary>Between two choices: moves take minutes, and so does their effect. Unit: ms.</summary>
    public const long IntervalMs = 900_000;

    private const long BacktestEveryMs = 86_400_000;

    /// <summary>Where there was too little history. Unit: ms.</summary>
    private const long BacktestAgainMs = 3_600_000;

    private readonly LearnedAgent _agent;
    private readonly BalancingPolicy _policy;
    private readonly IReadOnlyList<BalancingPolicy> _tuned;
    private readonly IntervalMeter _meter;
    private readonly ContextReader _reader;
    private double[]? _context;
    private long _sinceMs;
    private long? _backtestTriedMs;
    private bool _isDraining;

    // Whether the agent has just fallen for hours that its backtest knows nothing of.
    private bool _isInDoubt;

    // Whether the backtest that was asked for last is about those hours.
    private bool _isRetrial;

    /// <param name="agent">Checked by <see cref="AgentDocument"/>.</param>
    /// <param name="policy">In force, as its owner wrote it. Only if it says live, the agent has its way.</param>
    /// <param name="state">New, or as it was before.</param>
    public KnobTuner(LearnedAgent agent, BalancingPolicy policy, LearningState state)
    {
        // What was tried against other values of a policy says nothing of these.
        var isOld = state.Backtest is { } backtest && backtest.PolicyVersion != policy.Version;
        (_agent, _policy, State) = (agent, policy, isOld ? state with { Backtest = null } : state);
        _tuned = [.. agent.Arms.Select(name => KnobArm.All.First(arm => arm.Name == name).Knobs.Apply(policy))];
        _meter = new IntervalMeter(policy);
        _reader = new ContextReader(policy);
        ChooseTested();
    }

    /// <summary>What to plan with now.</summary>
    public BalancingPolicy Policy => Hand == KnobHand.Agent ? _tuned[Choice.Arm] : _policy;

    public KnobHand Hand => _policy.Learning != LearningMode.Live ? KnobHand.OwnInShadow
        : _isDraining ? KnobHand.OwnWhileDraining
        : State.Guard.HandNow(State.Backtest is not null);

    public LearningState State { get; private set; }

    /// <summary>Of the last choice.</summary>
    public string ArmName => _agent.Arms[Choice.Arm];

    public ArmChoice Choice { get; private set; } = new(0, default, -1);

    /// <summary>The last choice in a sentence; empty before the first.</summary>
    public string Explanation { get; private set; } = "";

    /// <summary>Whether it is time for <see cref="BacktestOf"/>: once a day, soon after a policy has changed, and when
    /// the agent cost more than the last one had promised.</summary>
    public bool IsBacktestDue(long nowMs) => _isInDoubt
        || (IsOver(State.Backtest?.AtMs, BacktestEveryMs, nowMs) && IsOver(_backtestTriedMs, BacktestAgainMs, nowMs));

    /// <summary>A backtest to be run, beside everything else if need be, whose result is for <see cref="Learn"/>.
    /// </summary>
    /// <returns>Null: the cluster knows too little of its past.</returns>
    public Backtest? BacktestOf(ClusterSnapshot seen, IReadOnlyList<SeriesView> past, long nowMs)
    {
        (_backtestTriedMs, _isRetrial, _isInDoubt) = (nowMs, _isInDoubt, false);
        return Backtest.Of(seen, past, _policy, nowMs);
    }

    /// <param name="result">Null: there is none, and nothing changes.</param>
    public void Learn(BacktestResult? result)
    {
        if (result is null)
        {
            return;
        }

        State = State with { Backtest = result };
        // Any other one, such as tomorrow's, need not have the hours that it fell for.
        if (_isRetrial && Hand == KnobHand.OwnAfterFall && result.Of(ArmName) is { Change: < 0 })
        {
            State = State with { Guard = State.Guard.Acquitted() };
        }

        _isRetrial = false;
        ChooseTested();
    }

    void ILaneKnobs.Observe(ClusterSnapshot seen, IReadOnlyList<SeriesView> past, long nowMs) => Observe(seen, nowMs);

    /// <summary>To be told every snapshot that a decision was made from.</summary>
    public void Observe(ClusterSnapshot seen, long nowMs)
    {
        if (_context is null && _sinceMs == 0)
        {
            _sinceMs = nowMs;
        }

        _meter.Observe(seen, nowMs);
        _isDraining = IsDraining(seen);
        if (_isDraining)
        {
            // What these hours cost says nothing of the arms.
            _context = null;
        }

        if (nowMs - _sinceMs < IntervalMs)
        {
            return;
        }

        var cost = _meter.Read().Points(_policy.Weights) / seen.Nodes.Length;
        if (_context is { } before)
        {
            // The cluster's own days say more of what it costs than all others do.
            Settle(cost, State.Backtest?.OwnPoints
                ?? Math.Max(0, _agent.OwnCost.At(_agent.Scale.Apply(before)).Points(_policy.Weights)));
        }

        _context = _reader.Read(seen, nowMs, (nowMs - _sinceMs) / 1000.0);
        _sinceMs = nowMs;
        Take(_agent.Choose(_context, _policy.Weights, State, Choice.Arm));
    }

    /// <summary>What the cluster's own days say holds from the first moment, also of a new controller: it needs no look
    /// at the cluster.</summary>
    private void ChooseTested()
    {
        if (_context is null && _agent.ChooseTested(_policy.Weights, State) is { } choice)
        {
            Take(choice);
        }
    }

    private void Take(ArmChoice choice)
    {
        Choice = choice;
        Explanation = ChoiceText.Of(_agent, choice, Hand);
    }

    /// <summary>Whether so much time has gone by since then, or there was no then.</summary>
    private static bool IsOver(long? sinceMs, long spanMs, long nowMs) =>
        sinceMs is not { } since || nowMs - since >= spanMs;

    /// <summary>Whether a node is still to give up shards because an operator wants it empty.</summary>
    private static bool IsDraining(ClusterSnapshot seen)
    {
        var leaving = seen.Nodes.Where(node => node.IsLeaving || node.State == NodeState.Draining)
            .Select(node => node.Id).ToHashSet();
        return leaving.Count > 0
            && seen.Shards.Any(shard => shard.Replicas.Any(replica => leaving.Contains(replica.Node)));
    }

    private void Settle(double cost, double expected)
    {
        // An agent that leaves the policy's own values in force shows what these cost, and can do no worse.
        var hand = Hand == KnobHand.Agent && Choice.Arm == 0 ? KnobHand.OwnForComparison : Hand;
        if (hand == KnobHand.Agent)
        {
            State = State.With(
                _agent.Arms[Choice.Arm], cost, State.Guard.Factor * expected, Choice.Estimate.Change);
        }

        var guard = State.Guard.After(cost, expected, hand, Choice.Estimate.IsTested);
        _isInDoubt |= guard.Falls > State.Guard.Falls && State.Backtest is not null;
        State = State with { Guard = guard };
    }
}
