using ShardStore.Balancer;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Balancing;

/// <summary>Four nodes with CPU limits, of which the first differs from the others.</summary>
internal sealed class UnequalBenchmark(string name)
{
    public static readonly string[] Names = ["entry", "quota", "slow"];

    private const double Cores = 0.3;
    private const double LeaderShareMax = 0.75;

    /// <summary>The use of a node that is not slow, as a part of its capacity.</summary>
    private const double UsualShare = 0.2;

    private NodeCost _cost = new(0, 0);

    public static Benchmark Of(string name) => new UnequalBenchmark(name).Describe();

    private Benchmark Describe()
    {
        var shape = new ClusterShape
        {
            HasStandalonePorts = true,
            Nodes = 4,
            Shards = 16,
            CapacityCores = Cores,
            Loops = 1,
            More = Testbed.ForecastSteps(
                name == "entry" ? EntryTrial.StepSeconds : 10, EntryTrial.DaySeconds / EntryTrial.StepSeconds),
        };
        var trial = new Scenario(name, PlayAsync)
        {
            // Code that is not optimized stands in for a slower processor.
            Cluster = name != "slow" ? shape
                : shape with { OfFirst = (["env", "DOTNET_ReadyToRun=0", "DOTNET_JITMinOpts=1"], []) },
            Policy = name == "entry" ? EntryTrial.Policy
                : BalancingPolicy.Default with { Triggers = new TriggerRules { HorizonMinutes = 2 } },
            HasSteadyCode = true,
        };
        return new($"unequal-{name}", trial)
        {
            Missing = CpuLimit.Missing(),
            Calibration = name != "slow" ? null
                : new Scenario("calibration", CalibrateAsync) { Cluster = shape, HasSteadyCode = true },
        };
    }

    private async Task CalibrateAsync(Run run) =>
        _cost = await NodeCost.MeasureAsync(run, Testbed.Costly(run.Cluster.Clients), UsualShare * Cores);

    /// <summary>Except in the first trial, the first node can do less than it declares, under an even load.</summary>
    private async Task PlayAsync(Run run)
    {
        run.Cluster.LimitCpu(node => node == 0 && name == "quota" ? Cores / 2 : Cores);
        var requests = run.Cluster.Clients with { Reads = 10 / 11.0, Keys = 16_384, Connections = 8, Pipeline = 256 };
        if (name == "entry")
        {
            await new EntryTrial(run).PlayAsync(requests);
            return;
        }
        // Small requests spend most of their time in the kernel, which the stand-in does not slow down.
        requests = name != "slow" ? requests with { RatePerSecond = 500 } : Testbed.Costly(run.Cluster.Clients) with
        {
            RatePerSecond = (int)(run.Cluster.Nodes.Count * ((UsualShare * Cores) - _cost.Idle) / _cost.PerOp),
        };
        run.Record("Errors", (await run.Start(requests).MeasureAsync(run, 130)).Errors);
        var (nodes, moves) = (await run.Api.NodesAsync(), await run.Cluster.MovesAsync());
        var reversed = moves.Count(move => moves.Any(earlier => earlier.Id < move.Id
            && (earlier.Shard, earlier.From, earlier.To) == (move.Shard, move.To, move.From)));
        var share = nodes[0].ShardsLed / nodes.Skip(1).Average(node => node.ShardsLed);
        run.Record("Speed", (await run.Api.CostsAsync()).Nodes[0].Speed);
        run.Record("Leaders relative to the others", share);
        run.Record("Moves", moves.Length);
        run.Expect(reversed == 0 && share is > 0 and <= LeaderShareMax, "it leads less, and no move is reversed");
    }
}
