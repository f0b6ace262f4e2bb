using ShardStore.Balancer;
using ShardStore.Cli.Tools.Demo;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Scenarios.Compare;
using ShardStore.Scenarios.Foresight;
using static System.FormattableString;

namespace ShardStore.Scenarios.Ramp;

/// <summary>Foresight without a history: on a fresh `dev` cluster the demand on the shards of one node climbs for three
/// minutes. Does a move begin before that node passes its threshold?</summary>
internal sealed class RampSession(int runs, TextWriter output) : IAsyncDisposable
{
    /// <summary>Code that is not optimized yet takes many times the CPU: at first only a part of the demand comes.
    /// </summary>
    private const int WarmUpSeconds = 15;
    private const double WarmUpPart = 0.1;

    /// <summary>Before the climb, with the warm-up.</summary>
    private const int LevelSeconds = WarmUpSeconds + 20;
    private const int ClimbSeconds = 180;

    /// <summary>Shares of a node: of each at first, and of the hot one at the end if nothing moved.</summary>
    private const double LowShare = 0.25;
    private const double HighShare = 1.1;

    /// <summary>Calibration: the program compiles for so long, and then bears two heights of so long each.</summary>
    private const int CompileSeconds = 25;
    private const int HeightSeconds = 10;

    private static readonly double s_threshold = BalancingPolicy.Default.Triggers.Threshold;
    private RampCluster? _cluster;

    public async ValueTask DisposeAsync()
    {
        if (_cluster is { } cluster)
            await cluster.DisposeAsync();
    }

    /// <summary>True when every run moved in time.</summary>
    public async Task<bool> RunAsync()
    {
        var cost = await CalibrateAsync();
        output.WriteLine(Invariant($"a node takes {cost.Idle:P0} without demand, {cost.PerOp:P2} for a request"));
        var inTime = 0;
        for (var run = 0; run < runs; run++)
            inTime += await ClimbAsync(cost, hot: (run % RampCluster.Nodes) + 1) ? 1 : 0;
        output.WriteLine($"the first move began before the threshold was passed in {inTime} of {runs} runs");
        return inTime == runs;
    }

    /// <summary>Twice: a request costs less among many, so the second try is at the heights of a ramp.</summary>
    private async Task<NodeCost> CalibrateAsync()
    {
        await using var cluster = _cluster = new RampCluster();
        var shards = (await cluster.LeadersAsync()).Length;
        var capacity = (await cluster.Api.NodesAsync())[0].CapacityCores;
        var rough = await MeasureAsync(CompileSeconds, 0.7 * capacity / CompareCalibration.Assumed.PerOp);
        var meanShare = double.Lerp(LowShare, HighShare, 1.0 / RampCluster.Nodes);
        return await MeasureAsync(0, (meanShare - rough.Idle) / rough.PerOp);

        async Task<NodeCost> MeasureAsync(int firstS, double high)
        {
            double RateAt(double second) => second < firstS + HeightSeconds ? high : high / 4;
            var (beganS, _) = await cluster.BearAsync(new DemoLoadPlan(
                shards, firstS + (2 * HeightSeconds), (_, second) => RateAt(second) * RampCluster.Nodes / shards));
            var cost = NodeCost.Fit([.. Enumerable.Range(firstS, 2 * HeightSeconds)
                .Where(second => (second - firstS) % HeightSeconds >= 3)
                .Select(second => (RateAt(second), MeanShare(cluster.Use, beganS + second)))]);
            return cost.PerOp > 0 ? cost
                : throw new IOException("more requests take no more CPU: the machine is too busy to tell");
        }
    }

    private async Task<bool> ClimbAsync(NodeCost cost, int hot)
    {
        await using var cluster = _cluster = new RampCluster();
        var leaders = await cluster.LeadersAsync();
        var led = leaders.CountBy(node => node).ToDictionary();
        double RateOf(int node, double second) => (second < WarmUpSeconds ? WarmUpPart : 1)
            * (double.Lerp(LowShare, HighShare, node == hot ? Climbed(second) : 0) - cost.Idle)
            / cost.PerOp / led[node];
        var (beganS, errors) = await cluster.BearAsync(new DemoLoadPlan(
            leaders.Length, LevelSeconds + ClimbSeconds, (shard, second) => RateOf(leaders[shard - 1], second)));
        var climb = new SecondRange(beganS + LevelSeconds, beganS + LevelSeconds + ClimbSeconds);
        var moves = (await cluster.Api.MigrationsAsync()).OrderBy(move => move.Id).ToArray();
        output.WriteLine($"n{hot} climbs; {moves.Length} moves, {errors} errors, "
            + $"{cluster.Use.Over(s_threshold, RampCluster.Nodes, climb)} node-seconds over the threshold");
        Show(cluster.Use, climb with { From = beganS });
        return Judge(cluster.Use, hot, climb, moves.FirstOrDefault());
    }

    private bool Judge(NodeUse use, int hot, SecondRange climb, MigrationView? first)
    {
        if (first is null)
        {
            output.WriteLine("  NOT IN TIME: nothing moved");
            return false;
        }
        var movedS = first.StartedUnixMs / 1000;
        var before = new SecondRange(climb.From, movedS + 1).Seconds().Max(second => use.At(hot, second));
        // What the others do not need for their own steady demand would have been the hot node's.
        var unmoved = new SecondRange(climb.To - HeightSeconds, climb.To - 1).Seconds()
            .Average(second => RampCluster.Nodes * MeanShare(use, second)) - ((RampCluster.Nodes - 1) * LowShare);
        var flaw = movedS < climb.From || first.From != $"n{hot}" ? "the climb did not cause it"
            : !(before <= s_threshold) ? "the threshold had been passed"
            : unmoved <= s_threshold ? "the threshold was out of reach"
            : null;
        output.WriteLine($"  {(flaw is null ? "in time" : $"NOT IN TIME, {flaw}")}: the first move left {first.From} "
            + Invariant($"after {movedS - climb.From} s; n{hot} had been at {before:P0}, bound for {unmoved:P0}"));
        output.WriteLine($"  {first.Reason}");
        return flaw is null;
    }

    private void Show(NodeUse use, SecondRange range)
    {
        for (var node = 1; node <= RampCluster.Nodes; node++)
        {
            var shares = range.Seconds().Chunk(5).Select(seconds => seconds.Average(second => use.At(node, second)));
            output.WriteLine($"  n{node}, % every 5 s: {string.Join(' ', shares.Select(share => $"{100 * share:0}"))}");
        }
    }

    private static double Climbed(double second) => Math.Clamp((second - LevelSeconds) / ClimbSeconds, 0, 1);

    private static double MeanShare(NodeUse use, long second) =>
        Enumerable.Range(1, RampCluster.Nodes).Average(node => use.At(node, second))
        ?? throw new IOException($"no node told its CPU of second {second}");
}
