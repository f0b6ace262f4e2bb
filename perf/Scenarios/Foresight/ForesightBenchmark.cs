using ShardStore.Cli.Files;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Foresight;

/// <summary>Replays days on three nodes that forecast and move nothing, and compares their forecasts with what follows.
/// </summary>
internal static class ForesightBenchmark
{
    public const string Name = "foresight";
    public const string DemandError = "Error of demand %";
    public const string CpuError = "Error of CPU %";
    public const string Lead = "Overload foreseen min before";

    /// <summary>More than a node of these replays ever takes.</summary>
    private const double Cores = 0.8;

    public static Benchmark Of(int seed, string tracePath)
    {
        var (trace, peakRate) = (tracePath.Length > 0 ? TraceFile.Load(tracePath) : null, 0.0);
        var replay = new Scenario(Name, run => new ForesightRun(run, ReplayPlan.Of(
            trace is null ? DayLoad.Made(seed + run.Number - 1) : DayLoad.Of(trace, run.Number - 1), peakRate))
            .PlayAsync())
        {
            Cluster = new ClusterShape
            {
                Shards = DayLoad.Shards,
                CapacityCores = Cores,
                Loops = 1,
                More = Testbed.ForecastSteps(ReplayPlan.StepSeconds, DayLoad.DaySteps),
            },
            HasSteadyCode = true,
        };
        return new Benchmark(Name, replay)
        {
            Runs = 10,
            Calibration = replay with { PlayAsync = async run => peakRate = await FindRateAsync(run) },
            Judge = Judge,
        };
    }

    /// <summary>The nodes get a third of the machine. On a full one, a request costs less the more of them there are,
    /// since no thread sleeps in between, and the CPU says little about the demand.</summary>
    private static async Task<double> FindRateAsync(Run run)
    {
        var cores = Math.Min(Cores / 2, Environment.ProcessorCount / 3.0 / ReplayPlan.Nodes);
        var cost = await NodeCost.MeasureAsync(run, Testbed.Costly(run.Cluster.Clients), cores);
        return ReplayPlan.Nodes * (cores - cost.Idle) / cost.PerOp;
    }

    private static void Judge(Results results)
    {
        var leads = results.Of(Name, Lead);
        results.Expect(
            Math.Max(results.Median(Name, DemandError), results.Median(Name, CpuError)) <= 15,
            "the median errors one horizon ahead are at most 15%");
        results.Expect(
            leads.Count(minutes => minutes >= 5) >= 0.8 * leads.Count,
            "four overloads of five are foreseen five minutes before");
    }
}
