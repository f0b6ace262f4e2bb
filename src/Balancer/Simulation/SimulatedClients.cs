using ShardStore.Balancer.Learning;

namespace ShardStore.Balancer.Simulation;

/// <summary>What the clients of a cluster with hidden properties experience. The score is the expected value, so that
/// small differences between settings are visible. The agent gets only a noisy sample of it.</summary>
internal sealed class SimulatedClients(ClusterDesign design, BalancingPolicy policy, HiddenKind kind)
{
    private const double DaySeconds = 86_400;

    /// <summary>The share of seconds that are degraded for reasons that no balancer can influence, such as a slow sync.
    /// They mislead the agent, but are not scored.</summary>
    private const double StallChance = 0.01;

    /// <summary>The relative error of a measured CPU utilization.</summary>
    private const double CpuNoise = 0.015;

    private const long NoiseStream = -2;

    private static readonly double s_kneeSigmas = Gauss.Sigmas(1 - LatencyCurve.ChanceAtKnee);

    /// <summary>The utilization at which the p99 of <see cref="LatencyTail"/> becomes slow.</summary>
    private static readonly double s_queueLimit = 1 - (LatencyTail.Ms99(0, 0) / ObjectiveParts.SlowMs);

    private readonly NodeOutcome[] _expected = new NodeOutcome[design.Nodes];
    private readonly List<double> _days = [];
    private double _effort;

    /// <summary>The measured points of each day.</summary>
    public IReadOnlyList<double> Days => _days;

    public HiddenProperties HiddenOn(int day) =>
        HiddenProperties.Draw(kind, policy.Triggers.Threshold, design.Seed, day);

    public void AddTick(TickDemand tick, NodeLoads loads, MovesUnderWay moves)
    {
        var day = (int)(tick.ScoredTick * tick.Seconds / DaySeconds);
        var hidden = HiddenOn(day);
        double degraded = 0, slow = 0, ops = 0;
        for (var node = 0; node < _expected.Length; node++)
        {
            var disruptedSeconds =
                (hidden.TransferSeconds * moves.Handovers[node]) + (hidden.CopyShare * moves.CopySeconds[node]);
            var outcome = _expected[node] = Expected(node, loads, hidden, Math.Min(1, disruptedSeconds / tick.Seconds));
            degraded += outcome.OpsPerSecond > 0 ? outcome.DegradedShare : 0;
            slow += outcome.SlowShare * outcome.OpsPerSecond;
            ops += outcome.OpsPerSecond;
        }
        var effort = ObjectiveParts.EffortOf(moves.BytesMoved, moves.LeaderTransfers, reversals: 0);
        if (day == _days.Count)
            _days.Add(0);
        _days[day] += new ObjectiveParts(
            tick.Seconds * degraded, ops > 0 ? tick.Seconds * slow / ops : 0, effort - _effort).Points(policy.Weights);
        _effort = effort;
    }

    /// <summary>What the nodes report about the tick that was added last.</summary>
    public NodeOutcome[] Sample(TickDemand tick) => Array.ConvertAll(_expected, outcome =>
    {
        var draw = SeededDraw.Mix(SeededDraw.Mix(design.Seed, NoiseStream), outcome.Node.Value, tick.Tick);
        var cpu = outcome.Cpu * (1 + (CpuNoise * SeededDraw.Normal(draw)));
        var (chance, seconds) = (double.Lerp(outcome.DegradedShare, 1, StallChance), Math.Ceiling(tick.Seconds));
        var degraded = 0;
        for (var second = 0; second < seconds; second++)
            degraded += SeededDraw.Uniform(draw = SeededDraw.Mix(draw)) < chance ? 1 : 0;
        return outcome with { Cpu = cpu, DegradedShare = degraded / seconds };
    });

    private NodeOutcome Expected(int node, NodeLoads loads, HiddenProperties hidden, double disruptedShare)
    {
        var cpu = loads.Cores[node] / design.CapacityCores[node];
        // A second is degraded if its own load exceeds this.
        var limit = hidden.Knee * (1 + (s_kneeSigmas * hidden.Burstiness));
        var degraded = double.Lerp(Gauss.TailAbove(limit, cpu, cpu * hidden.Burstiness), 1, disruptedShare);
        var slow = LatencyTail.ShareSlower(ObjectiveParts.SlowMs, s_queueLimit * cpu / limit, waitMs: 0);
        return new NodeOutcome(new NodeId(node + 1), cpu, degraded, slow)
        {
            OpsPerSecond = loads.Reads[node] + loads.LeaderWrites[node],
            WritesPerSecond = loads.LeaderWrites[node],
        };
    }
}
