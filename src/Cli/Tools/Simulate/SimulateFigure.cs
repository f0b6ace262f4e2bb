using ShardStore.Balancer;
using ShardStore.Balancer.Simulation;

namespace ShardStore.Cli.Tools.Simulate;

/// <summary>One figure of the scorecard, for JSON, tables and the report.</summary>
internal sealed record SimulateFigure(string Name, string Title, string Meaning, Func<SimulationScore, double> Of)
{
    /// <summary>Whether a sum over traces says anything.</summary>
    public bool Adds { get; init; } = true;

    /// <summary>Whether it is always 0 unless the policy splits shards automatically.</summary>
    public bool NeedsSplits { get; init; }

    public int Digits { get; init; }

    /// <summary>What the table shows is the figure divided by this.</summary>
    public double Unit { get; init; } = 1;

    public static IReadOnlyList<SimulateFigure> All { get; } =
    [
        new("breach_seconds", "breach s", "node-seconds above the policy's threshold", score => score.BreachSeconds),
        new("bytes_moved", "GiB moved",
            "data copied by replica moves", score => score.BytesMoved) { Digits = 1, Unit = 1 << 30 },
        new("moves", "moves", "replica moves started", score => score.Moves),
        new("leader_transfers", "transfers", "leader transfers started", score => score.LeaderTransfers),
        new("failed_moves", "failed", "moves that were aborted because a node failed", score => score.FailedMoves),
        new("reversals", "reversals", "moves that reversed another move within one cooldown period",
            score => score.Reversals),
        new("node_hours", "node h", "node-hours of nodes that were up and not drained", score => score.NodeHours)
        {
            Digits = 1,
        },
        new("p99_ms", "p99 ms", "estimated 99th percentile of request latency", score => score.Ms99)
        {
            Adds = false,
            Digits = 1,
        },
        new("slow_seconds", "slow s", "seconds, weighted by the fraction of requests that took longer than 10 ms",
            score => score.SlowSeconds),
        new("objective", "points", "total cost, weighted by the policy", score => score.Objective),
        new("time_to_relief_s", "relief s",
            "mean duration of an overload", score => score.ReliefSeconds) { Adds = false },
        new("max_utilization", "max use", "highest load of any node in any tick, as a fraction of its capacity",
            score => score.UtilizationMax)
        {
            Adds = false,
            Digits = 2,
        },
        new("splits", "splits", "shards that were split", score => score.Splits) { NeedsSplits = true },
        new("merges", "merges", "pairs of shards that were merged", score => score.Merges) { NeedsSplits = true },
        new("bytes_resharded", "GiB resharded", "data copied by splits and merges, summed over all replicas",
            score => score.BytesResharded) { NeedsSplits = true, Digits = 1, Unit = 1 << 30 },
    ];

    /// <summary>The figures to report. They are the first of <see cref="All"/>, so their places are the same.</summary>
    public static IReadOnlyList<SimulateFigure> Shown(BalancingPolicy policy) =>
        [.. All.TakeWhile(figure => !figure.NeedsSplits || policy.Splits == SplitMode.Automatic)];
}
