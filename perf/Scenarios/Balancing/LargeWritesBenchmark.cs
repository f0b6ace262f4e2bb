using ShardStore.Balancer;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Balancing;

/// <summary>
/// Four shards on three nodes receive requests at a constant rate. Four times a day, three of them switch from small
/// reads to large writes, and a node's CPU limit allows for only one such shard. No fixed placement serves all four
/// jobs, so a shard has to move before each of them. Shards have one replica, so that a move takes their whole cost
/// along. The first day is the baseline, because its rates are forecast and nothing is known about its mix.
/// </summary>
internal static class LargeWritesBenchmark
{
    private const int Nodes = 3;
    private const int Shards = 4;
    private const double Cores = 0.25;
    private const int StepSeconds = 2;
    private const int TurnSeconds = 16;
    private const int JobSeconds = 10;
    private const int DaySeconds = Shards * TurnSeconds;
    private const int Days = 4;

    /// <summary>The part of a node's capacity that one shard's job takes.</summary>
    private const double JobShare = 0.55;
    private const double TrialRate = 60;

    public static Benchmark Benchmark => new("large-writes", new Scenario("large writes", PlayAsync)
    {
        Cluster = new ClusterShape
        {
            Shards = Shards,
            Replicas = 1,
            CapacityCores = Cores,
            Loops = 1,
            More = Testbed.ForecastSteps(StepSeconds, DaySeconds / StepSeconds),
        },
        Policy = Policy with { Execution = ExecutionMode.Advise },
        HasSteadyCode = true,
    })
    {
        Missing = CpuLimit.Missing(),
    };

    private static BalancingPolicy Policy => BalancingPolicy.Default with
    {
        Splits = SplitMode.Off,
        Triggers = BalancingPolicy.Default.Triggers with { HorizonMinutes = 0.5 },
        Limits = new MoveLimits { CooldownSeconds = 5, ReversalCooldowns = 1, SettleSeconds = 3 },
    };

    private static async Task PlayAsync(Run run)
    {
        var rate = await CalibrateAsync(run);
        await run.Cluster.ImportAsync(FlatHistory(rate));
        await run.Cluster.SetPolicyAsync(Policy);
        var start = (((long)Run.UnixSeconds / StepSeconds) + 4) * StepSeconds;
        var load = Start(run, rate, (shard, second) => second >= start
            && (second - start) % TurnSeconds >= TurnSeconds - JobSeconds
            && (second - start) / TurnSeconds % Shards != shard);
        run.Cluster.LimitCpu(_ => Cores);
        var held = new HeldSeconds(() => run.Cluster.Held);
        run.Watch(held.RunAsync);
        run.Record("Errors", (await load.MeasureAsync(run, start + (Days * DaySeconds) - Run.UnixSeconds)).Errors);
        int[] over = [.. Enumerable.Range(0, Days).Select(
            day => held.Full(Nodes, new SecondRange(start + (day * DaySeconds), start + ((day + 1) * DaySeconds))))];
        foreach (var (day, seconds) in over.Index())
            run.Record($"Seconds over capacity on day {day + 1}", seconds);
        run.Expect(over[0] > 0 && over[2..].Average() <= 0.3 * over[0], "the overloads fall by 70% from the third day");
    }

    /// <param name="writes">Whether a shard, counted from 0, writes in a second of Unix time.</param>
    private static Load Start(Run run, double rate, Func<int, long, bool> writes)
    {
        return run.Start([.. Enumerable.Range(0, Shards).SelectMany(shard => new[] { Of(shard, 0), Of(shard, 1) })]);

        // Each uses a single key.
        BenchOptions Of(int shard, int reads) => run.Cluster.Clients with
        {
            Keys = 1,
            Reads = reads,
            ValueBytes = 64 << 10,
            Connections = 4,
            Demand = new RangeDemand(
                (RangeDemand.Part(shard, Shards).First + reads, RangeDemand.Part(shard, Shards).First + reads),
                second => writes(shard, (long)second) == (reads == 0) ? rate : 0),
        };
    }

    /// <summary>Runs the code of jobs and moves once, so that it is compiled, and returns the rate of a job.</summary>
    private static async Task<double> CalibrateAsync(Run run)
    {
        await using (Start(run, TrialRate, (_, _) => true))
        {
            // The last shard visits every node, and returns to the first.
            foreach (var node in Enumerable.Range(1, Nodes).Select(hop => (hop % Nodes) + 1))
                await new LeaderLayout(run.Api, shard => $"n{(shard == Shards ? node : shard)}").ReachAsync();
        }
        // A write costs less among many, so the second round measures near the rate that the first has found.
        var rate = TrialRate;
        for (var round = 0; round < 2; round++)
        {
            var (reading, writing) = (await CoresAsync(writes: false), await CoresAsync(writes: true));
            rate *= JobShare * Cores / Math.Max(0.01, (writing - reading) / Shards);
        }
        run.Say($"a job writes {rate:0} values per second");
        return rate;

        async Task<double> CoresAsync(bool writes)
        {
            await using var load = Start(run, rate, (_, _) => writes);
            var before = run.Cluster.CpuSeconds.Sum();
            var window = await load.MeasureAsync(run, 6);
            return (run.Cluster.CpuSeconds.Sum() - before) / window.Seconds;
        }
    }

    /// <summary>Three days of request rates, without their mix.</summary>
    private static string FlatHistory(double rate)
    {
        var (steps, values) = (3 * DaySeconds / StepSeconds, string.Concat(Enumerable.Repeat($",{(int)rate}", Shards)));
        var first = ((long)Run.UnixSeconds / StepSeconds) - steps - 1;
        return $"# interval_s: {StepSeconds}\ntimestamp,s1,s2,s3,s4\n"
            + string.Concat(Enumerable.Range(0, steps).Select(step => $"{(first + step) * StepSeconds}{values}\n"));
    }
}
