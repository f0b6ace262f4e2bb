using ShardStore.Balancer;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Balancing;

/// <summary>On a new cluster without history, the demand on one node's shards climbs for three minutes. The balancer
/// should act before that node passes its threshold.</summary>
internal sealed class RampBenchmark
{
    private const int Nodes = 3;
    private const double Cores = 0.5;

    /// <summary>Before the climb. A node is not judged in its first 30 s.</summary>
    private const int LevelSeconds = 35;
    private const int ClimbSeconds = 180;

    /// <summary>The use of each node at first, and that of the hot one at the end if nothing moved.</summary>
    private const double LowShare = 0.25;
    private const double HighShare = 1.1;

    private NodeCost _cost = new(0, 0);

    public static Benchmark Of(int runs)
    {
        var ramp = new RampBenchmark();
        var climb = new Scenario("ramp", ramp.ClimbAsync)
        {
            Cluster = new() { Shards = 0, HasDefaults = true, More = ["--capacity-cores", Testbed.Text(Cores)] },
        };
        var calibration = climb with { PlayAsync = ramp.CalibrateAsync };
        return new Benchmark("ramp", climb) { Runs = runs, Calibration = calibration };
    }

    private async Task CalibrateAsync(Run run)
    {
        await run.Cluster.SetPolicyAsync(BalancingPolicy.Default with { Mode = BalancerMode.Off });
        _cost = await NodeCost.MeasureAsync(run, Testbed.Costly(run.Cluster.Clients), 0.7 * Cores);
    }

    private async Task ClimbAsync(Run run)
    {
        var (hot, climbS) = (run.Number % Nodes, (long)Run.UnixSeconds + LevelSeconds);
        var (use, threshold) = (NodeUse.Of(run), BalancingPolicy.Default.Triggers.Threshold);
        var load = run.Start([.. Enumerable.Range(0, Nodes).Select(node => Testbed.Costly(run.Cluster.Clients) with
        {
            Connections = 16,
            Demand = new RangeDemand(RangeDemand.Part(node, Nodes), at => RateAt(node == hot ? at - climbS : 0)),
        })]);
        run.Record("Errors", (await load.MeasureAsync(run, climbS + ClimbSeconds - Run.UnixSeconds)).Errors);
        await use.ReadAsync();
        var firstS = (await run.Cluster.MovesAsync()).Select(move => move.StartedUnixMs)
            .Concat((await run.Api.ReshardsAsync()).Reshards.Select(split => split.StartedUnixMs))
            .Select(startedMs => startedMs / 1000).Where(second => second >= climbS)
            .Append(climbS + ClimbSeconds).Min();
        var before = new SecondRange(climbS, firstS + 1).Seconds().Max(second => use.At(hot + 1, second)) ?? 1;
        run.Record("First action after s", firstS - climbS);
        run.Record("Use until then %", 100 * before);
        run.Record("Seconds over threshold", use.Over(threshold, Nodes, new(climbS, climbS + ClimbSeconds)));
        run.Expect(firstS < climbS + ClimbSeconds && before <= threshold, "the balancer acts before the threshold");

        double RateAt(double second) =>
            ((Cores * double.Lerp(LowShare, HighShare, Math.Clamp(second / ClimbSeconds, 0, 1))) - _cost.Idle)
            / _cost.PerOp;
    }
}
