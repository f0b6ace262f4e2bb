using ShardStore.Balancer.Learning;

namespace ShardStore.Balancer.Tests.Learning;

/// <summary>Feeds an agent with random seconds of four nodes, of which the first is the busiest.</summary>
internal sealed class AgentBench
{
    public static readonly BalancingPolicy Live = BalancingPolicy.Default with { Learning = LearningMode.Live };

    private const int TickSeconds = 10;
    private readonly Random _random = new(1);
    private long _nowMs = TestCluster.NowMs;

    public TuningAgent Agent { get; } = new(new LearningState());
    public TestCluster Cluster { get; } = new TestCluster { Policy = Live }.AddNodes(4).AddShard(0.1, [1, 2, 3]);

    /// <summary>The chance of a degraded second at a CPU utilization.</summary>
    public Func<double, double> Chance { get; set; } = KneeAt(0.6);

    /// <summary>The highest CPU utilization under an effective threshold.</summary>
    public Func<double, double> Peak { get; set; } = threshold => threshold;

    public double WriteShare { get; set; }

    /// <summary>If set, a leadership moves every five minutes and degrades both nodes for this long.</summary>
    public double? TransferSeconds { get; set; }

    public BalancingPolicy Tuned => Agent.Tune(Cluster.Policy);

    public static Func<double, double> KneeAt(double knee) => cpu => Math.Clamp(0.1 + (10 * (cpu - knee)), 0.01, 1);

    /// <summary>Returns the effective threshold after each interval.</summary>
    public List<double> Run(int intervals)
    {
        var (thresholds, snapshot) = (new List<double>(), Cluster.Snapshot());
        for (var tick = 0; thresholds.Count < intervals; tick++)
        {
            _nowMs += 1000 * TickSeconds;
            var seen = snapshot with { Policy = Tuned };
            var disrupted = tick % 30 == 0 ? TransferSeconds / TickSeconds : null;
            if (disrupted is not null)
            {
                var move = new FinishedMove(new(1), new(2), new(3), MoveKind.LeaderTransfer, _nowMs);
                seen = seen with { RecentMoves = [move with { Cause = MoveCause.Overload }] };
            }
            var peak = Peak(seen.Policy.CpuThreshold);
            Agent.Observe(
                seen, [Outcome(1, peak), Outcome(2, 0.4, disrupted), Outcome(3, 0.4, disrupted), Outcome(4, 0.3)],
                _nowMs, TickSeconds);
            if (Agent.TryLearn(seen))
                thresholds.Add(Tuned.CpuThreshold);
        }
        return thresholds;
    }

    private NodeOutcome Outcome(int node, double peak, double? disrupted = null)
    {
        var cpu = peak - (0.15 * _random.NextDouble());
        var chance = disrupted ?? Chance(cpu);
        var degraded = Enumerable.Range(0, TickSeconds).Count(_ => _random.NextDouble() < chance);
        return new NodeOutcome(new NodeId(node), cpu, (double)degraded / TickSeconds, 0)
        {
            OpsPerSecond = 1000,
            WritesPerSecond = 1000 * WriteShare,
        };
    }
}
