using ShardStore.Cli.Tools.Bench;
using ShardStore.Resp;

namespace ShardStore.Scenarios.Running;

/// <summary>A node's CPU as a straight line over its requests, on this machine and now. It only serves to choose a
/// load, and nothing is judged by it.</summary>
/// <param name="Idle">Without requests.</param>
/// <param name="PerOp">For one request per second to a shard that the node leads.</param>
internal sealed record NodeCost(double Idle, double PerOp)
{
    /// <summary>What an operation on a shard that the node follows costs, as a part of that.</summary>
    private const double FollowerPart = 0.1;

    private const int Rounds = 3;
    private const int SecondsEach = 5;

    public static double Weighed(double ledOps, double followedOps) => ledOps + (FollowerPart * followedOps);

    public double Share(double weighedOps) => Idle + (PerOp * weighedOps);

    /// <summary>By least squares.</summary>
    /// <param name="points">Demand as <see cref="Weighed"/> makes it, and CPU.</param>
    public static NodeCost Fit(IReadOnlyList<(double Ops, double Share)> points)
    {
        var (ops, share) = (points.Average(point => point.Ops), points.Average(point => point.Share));
        var spread = points.Sum(point => (point.Ops - ops) * (point.Ops - ops));
        var shared = points.Sum(point => (point.Ops - ops) * (point.Share - share));
        var slope = Math.Max(0, shared / spread);
        return new NodeCost(share - (slope * ops), slope);
    }

    /// <summary>Measures in cores, under an even load of two heights. A request costs less among many, so each round
    /// aims at the given use with what the previous one has found.</summary>
    /// <exception cref="IOException">More requests did not need more CPU.</exception>
    public static async Task<NodeCost> MeasureAsync(Run run, BenchOptions requests, double cores)
    {
        var (nodes, rate, cost) = (run.Cluster.Nodes.Count, 50.0, new NodeCost(0, 0));
        await using var load = run.Start(requests with
        {
            Connections = 4 * nodes * requests.Connections,
            Demand = new RangeDemand((0, HashSlot.Count - 1), _ => nodes * Volatile.Read(ref rate)),
        });
        await run.WaitAsync(2 * SecondsEach);
        for (var (round, high) = (0, rate); round < Rounds; round++)
        {
            cost = Fit([await PointAsync(high), await PointAsync(high / 2)]);
            high = cost.PerOp > 0 ? Math.Clamp((cores - cost.Idle) / cost.PerOp, high / 2, 8 * high) : 2 * high;
        }
        run.Say($"a node needs {cost.Idle:0.000} cores without requests, and {1000 * cost.PerOp:0.00} ms for one");
        return cost.PerOp > 0 ? cost with { Idle = Math.Max(0, cost.Idle) }
            : throw new IOException("more requests need no more CPU, so the machine is too busy for this benchmark");

        async Task<(double, double)> PointAsync(double perSecond)
        {
            Volatile.Write(ref rate, perSecond);
            await run.WaitAsync(1);
            var before = run.Cluster.CpuSeconds.Average();
            var window = await load.MeasureAsync(run, SecondsEach);
            return (window.PerSecond / nodes, (run.Cluster.CpuSeconds.Average() - before) / window.Seconds);
        }
    }
}
