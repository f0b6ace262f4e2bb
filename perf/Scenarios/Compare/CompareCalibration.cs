using ShardStore.Cli.Tools.Demo;
using ShardStore.Scenarios.Foresight;
using ShardStore.Tests;

namespace ShardStore.Scenarios.Compare;

/// <summary>Measures what a request costs a node on this machine, now: on a cluster like those of the runs, with its
/// history, forecasts and limit, under an even load that stands on two heights. It only chooses how much demand the
/// rounds make; nothing is judged by it.</summary>
internal sealed class CompareCalibration(ComparePlan plan, Func<CompareShape, Task<CompareCluster>> start)
{
    /// <summary>Where measuring begins from, to choose a load at all. Units: cores, and cores for a request a
    /// second.</summary>
    public static readonly NodeCost Assumed = new(0.08, 0.0022);

    /// <summary>Processes compile in the first try; the others only begin.</summary>
    private const int FirstWarmUpSeconds = 20;
    private const int WarmUpSeconds = 4;

    /// <summary>Of each height.</summary>
    private const int PartSeconds = 12;

    /// <summary>Left out at the beginning of each part, until the load has settled.</summary>
    private const int SettleSeconds = 3;

    /// <summary>Of the capacity, by what is known so far: about what the nodes have to do in a replay, and room for an
    /// estimate that is too low.</summary>
    private const double HighShare = 0.7;

    /// <summary>Of the capacity. A node that is fuller may have been held back: it does not tell what it was asked for,
    /// and a request looks cheaper than it is, which asks for still more of them in the next try.</summary>
    private const double FullShare = 0.85;

    /// <summary>So much more a request is taken to cost when it has filled the nodes.</summary>
    private const double Dearer = 1.4;

    /// <summary>The lower height as a part of the demand of the higher one.</summary>
    private const double LowPart = 0.5;

    /// <summary>A machine that was busy for some seconds looks cheap or dear: measured until two tries in a row agree
    /// to this part of their size.</summary>
    private const double DifferenceMax = 0.1;

    /// <summary>Then the last two count as they are, and the rounds tell if they were different.</summary>
    private const int TriesMost = 5;

    private static readonly TimeSpan Afterwards = TimeSpan.FromSeconds(2);

    /// <summary>Cores of a node without demand, and of a request a second.</summary>
    /// <exception cref="IOException">More requests did not take more CPU.</exception>
    public async Task<NodeCost> MeasureAsync()
    {
        await using var cluster = await start(CompareRun.ShapeOf(plan));
        var (known, _) = await TryAsync(cluster, Assumed, isFirst: true);
        cluster.LimitCpu(plan.CapacityCores);
        var counted = new List<NodeCost>();
        for (var tries = 0; tries < TriesMost && !LastTwoAgree(counted); tries++)
        {
            var (cost, isFull) = await TryAsync(cluster, known, isFirst: false);
            if (!isFull)
                counted.Add(cost);
            known = isFull ? Usable(known) with { PerOp = Dearer * Usable(known).PerOp } : cost;
        }
        return MeanOf([.. counted.TakeLast(2)]);
    }

    private static bool LastTwoAgree(List<NodeCost> costs) =>
        costs.Count >= 2 && Agree(costs[^2].PerOp, costs[^1].PerOp);

    private static NodeCost MeanOf(NodeCost[] costs)
    {
        if (costs.Length == 0)
            throw new IOException("the nodes were full in every try: the machine is too busy to tell");
        var cost = new NodeCost(Math.Max(0, costs.Average(one => one.Idle)), costs.Average(one => one.PerOp));
        return cost.PerOp > 0 ? cost
            : throw new IOException("more requests take no more CPU: the machine is too busy to tell what one costs");
    }

    /// <summary>Whether two measurements say the same.</summary>
    public static bool Agree(double one, double other) =>
        one > 0 && other > 0 && Math.Abs(one - other) <= DifferenceMax * Math.Max(one, other);

    /// <summary>Requests a second to each node that should take it to a share of its capacity. Where nothing is known,
    /// as many as if it were what is assumed.</summary>
    public static double HighRate(NodeCost known, double capacityCores)
    {
        var cost = Usable(known);
        // A node that is said to need most of its capacity for nothing is still asked for something.
        var room = Math.Max((HighShare * capacityCores) - Math.Max(0, cost.Idle), 0.1 * capacityCores);
        return room / cost.PerOp;
    }

    private static NodeCost Usable(NodeCost known) => known.PerOp > 0 ? known : Assumed;

    /// <summary>What a request costs, and whether the nodes were too full to say.</summary>
    private async Task<(NodeCost Cost, bool IsFull)> TryAsync(CompareCluster cluster, NodeCost known, bool isFirst)
    {
        var script = plan.Script;
        var high = HighRate(known, plan.CapacityCores) * script.Nodes / script.Shards;
        var warmUp = isFirst ? FirstWarmUpSeconds : WarmUpSeconds;
        var heights = new LoadHeights(high, LowPart * high, warmUp, warmUp + PartSeconds);
        using var load = new CompareLoad(cluster.Endpoints, new DemoLoadPlan(
            script.Shards, warmUp + (2 * PartSeconds), (_, second) => heights.RateAt(second)));
        await load.SeedAsync();
        var nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var beganMs = CompareRun.StepAfter(nowMs, script.StepSeconds);
        load.BeginIn(TimeSpan.FromMilliseconds(beganMs - nowMs));
        var loading = load.RunAsync(CancellationToken.None);
        if (isFirst)
        {
            await Waiting.LastAsync(TimeSpan.FromSeconds(-Math.Min(0, load.ElapsedS)));
            await cluster.ImportAsync(plan.HistoryText(beganMs));
        }
        await loading;
        await Waiting.LastAsync(Afterwards);
        var use = new NodeUse(cluster.NodeApis);
        await use.ReadAsync();
        return CostOf(use, beganMs / 1000, heights);
    }

    private (NodeCost Cost, bool IsFull) CostOf(NodeUse use, long beganS, LoadHeights heights)
    {
        var low = PointsOf(use, beganS, heights, heights.LowFrom);
        var high = PointsOf(use, beganS, heights, heights.LowTo);
        var isFull = high.Count > 0 && high.Average(point => point.Cores) > FullShare * plan.CapacityCores;
        return (low.Count > 0 && high.Count > 0 ? NodeCost.Fit([.. low, .. high]) : new NodeCost(0, 0), isFull);
    }

    /// <summary>What each node was asked for and took in each second of a part, once it has settled.</summary>
    private List<(double Ops, double Cores)> PointsOf(NodeUse use, long beganS, LoadHeights heights, int from)
    {
        var points = new List<(double Ops, double Cores)>();
        for (var second = from + SettleSeconds; second < from + PartSeconds; second++)
        {
            for (var node = 1; node <= plan.Script.Nodes; node++)
            {
                var led = Enumerable.Range(1, plan.Script.Shards).Count(shard => plan.Script.LeaderOf(shard) == node);
                if (use.At(node, beganS + second) is { } share)
                    points.Add((led * heights.RateAt(second), share * plan.CapacityCores));
            }
        }
        return points;
    }

    /// <summary>Demand on each shard: high, low for a time, and high again.</summary>
    private readonly record struct LoadHeights(double High, double Low, int LowFrom, int LowTo)
    {
        public double RateAt(double second) => second >= LowFrom && second < LowTo ? Low : High;
    }
}
