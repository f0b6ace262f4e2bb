using ShardStore.Balancer;
using ShardStore.Cli.Files;
using ShardStore.Cli.Tools.Demo;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Balancing;

/// <summary>Replays the same overload under each balancer, on nodes that the kernel keeps to their capacity.</summary>
internal sealed class BalancingBenchmark(CompareArguments asked)
{
    private const string OverCapacity = "Seconds over capacity";
    private const string P99 = "p99 ms";
    private const int ValueBytes = 1000;
    private const int KeysPerNode = 100_000;
    private const long LateMicros = 100_000;

    /// <summary>The use of a node around which the cost of a request is measured, as a part of its capacity.</summary>
    private const double CalibratedShare = 0.8;

    private readonly TraceFile? _trace = asked.Trace.Length > 0 ? TraceFile.Load(asked.Trace) : null;
    private readonly Dictionary<int, ComparePlan> _plans = [];
    private NodeCost _cost = asked.KnownCost ?? new NodeCost(0.03, 0.002);

    public static Benchmark Of(CompareArguments asked) => new BalancingBenchmark(asked).Describe();

    private static void Judge(Results results) => results.Expect(
        results.Median("predictive", OverCapacity) <= 0.5 * results.Median("reactive", OverCapacity)
            && results.Median("predictive", P99) < results.Median("reactive", P99),
        "predictive balancing halves the time over capacity of reactive balancing, and lowers its p99");

    private static BalancingPolicy PolicyOf(BalancerMode mode, bool actsAtOnce, int stepSeconds)
    {
        var (scaled, usual) = (DemoPolicy.Of(mode, stepSeconds), BalancingPolicy.Default.Triggers);
        var samples = actsAtOnce ? 1 : usual.AgreeingSamples;
        var triggers = scaled.Triggers with { Threshold = usual.Threshold, AgreeingSamples = samples };
        return scaled with { Triggers = triggers };
    }

    private Benchmark Describe()
    {
        var script = new PlanSearch(asked, _cost).Find(_trace, round: 1).Script;
        var cluster = new Scenario("calibration", CalibrateAsync)
        {
            Cluster = new ClusterShape
            {
                Nodes = asked.Nodes,
                Shards = asked.Shards,
                HasDefaults = true,
                OnDisk = true,
                More = ["--capacity-cores", Testbed.Text(asked.CapacityCores)],
            },
            // Another step starts another history. Writing the keys would be in it as a hundredfold peak.
            LaterOptions = Testbed.ForecastSteps(script.StepSeconds, script.SeasonSteps),
            Policy = BalancingPolicy.Default with { Mode = BalancerMode.Off },
            Keys = clients => clients with
            {
                Keys = asked.Nodes * KeysPerNode,
                ValueBytes = ValueBytes,
                HasDistinctValues = true,
            },
            HasSteadyCode = true,
        };
        return new Benchmark(
            "compare", Under("predictive", BalancerMode.Predictive),
            Under("reactive at once", BalancerMode.Reactive, actsAtOnce: true),
            Under("reactive", BalancerMode.Reactive), Under("off", BalancerMode.Off))
        {
            Runs = asked.Rounds,
            Calibration = asked.KnownCost is null ? cluster : null,
            Missing = CpuLimit.Missing(),
            Judge = Judge,
        };

        Scenario Under(string name, BalancerMode mode, bool actsAtOnce = false) => cluster with
        {
            Name = name,
            PlayAsync = run => ReplayAsync(run, PolicyOf(mode, actsAtOnce, script.StepSeconds)),
        };
    }

    private async Task CalibrateAsync(Run run) => _cost = await NodeCost.MeasureAsync(
        run, Testbed.Costly(run.Cluster.Clients), CalibratedShare * asked.CapacityCores);

    private async Task ReplayAsync(Run run, BalancingPolicy policy)
    {
        if (!_plans.TryGetValue(run.Number, out var plan))
            run.Say($"{plan = _plans[run.Number] = new PlanSearch(asked, _cost).Find(_trace, run.Number)}");
        var (cluster, step) = (run.Cluster, plan.Script.StepSeconds);
        var shards = (await run.Api.ShardsAsync()).Length;
        var beganS = (long)Math.Ceiling(Run.UnixSeconds / step) * step;
        var requests = Testbed.Costly(cluster.Clients);
        var load = run.Start([.. Enumerable.Range(1, plan.Script.Shards).Select(series => requests with
        {
            Demand = new RangeDemand(plan.SlotsOf(series, shards), at => plan.RateAt(series, at - beganS)),
        })]);
        await run.WaitAsync(beganS - Run.UnixSeconds);
        await cluster.ImportAsync(plan.HistoryText(1000 * beganS, shards));
        // The first rounds of the balancer are compiled as they run, which would fill a small node for seconds.
        await cluster.SetPolicyAsync(policy with { Execution = ExecutionMode.Advise });
        await run.WaitAsync(beganS + plan.LeadInSeconds - Run.UnixSeconds);

        cluster.LimitCpu(_ => asked.CapacityCores);
        await cluster.SetPolicyAsync(policy);
        var held = new HeldSeconds(() => cluster.Held);
        run.Watch(held.RunAsync);
        var (fromS, cpuSeconds) = (Run.UnixSeconds, cluster.CpuSeconds.Sum());
        var window = await load.MeasureAsync(run, beganS + plan.Seconds - fromS);
        run.Record("Cores", (cluster.CpuSeconds.Sum() - cpuSeconds) / window.Seconds);
        var counted = new SecondRange((long)fromS, beganS + (long)plan.Seconds);
        run.Record(OverCapacity, held.Full(asked.Nodes, counted));
        run.Record(P99, window.MsP99);
        // Requests that still wait at the end, or have failed, are late too.
        var due = Enumerable.Range(0, 1000).Average(part => Enumerable.Range(1, plan.Script.Shards).Sum(
            series => plan.RateAt(series, fromS - beganS + ((part + 0.5) / 1000 * window.Seconds)))) * window.Seconds;
        run.Record("Late %", 100 * Math.Max(0, 1 - (window.Latencies.CountUpTo(LateMicros) / due)));
        run.Record("Errors", window.Errors);
        await load.DisposeAsync();
        await RecordMovesAsync(run, fromS);
    }

    private static async Task RecordMovesAsync(Run run, double fromS)
    {
        var moves = Array.FindAll(await run.Cluster.MovesAsync(), move => move.StartedUnixMs >= 1000 * fromS);
        var splits = (await run.Api.ReshardsAsync()).Reshards;
        var steps = moves.Select(move => (move.StartedUnixMs, move.EndedUnixMs, move.Reason))
            .Concat(splits.Select(split => (split.StartedUnixMs, split.EndedUnixMs, split.Reason)));
        foreach (var (startedMs, endedMs, reason) in steps.OrderBy(step => step.StartedUnixMs))
            run.Say($"from {(startedMs / 1000.0) - fromS:0} to {(endedMs / 1000.0) - fromS:0} s: {reason}");
        run.Record("Splits", splits.Count);
        run.Record("Moves", moves.Length);
        run.Record("MB copied", (moves.Sum(move => move.BytesMoved) + splits.Sum(split => split.Bytes)) / 1e6);
    }
}
