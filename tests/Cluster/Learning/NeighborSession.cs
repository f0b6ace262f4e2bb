using ShardStore.Balancer;
using ShardStore.Cli.Demo;
using ShardStore.Cluster.Tests.Compare;
using static System.FormattableString;

namespace ShardStore.Cluster.Tests.Learning;

/// <summary>Compares <c>learning: off</c> with <c>live</c> on nodes to which the kernel gives only a part of their
/// configured capacity, as if a neighbor took the rest. Their latency degrades below the policy's threshold, so the
/// untuned planner sees no reason to act.</summary>
/// <param name="cycles">How often the load of one node's shards rises and falls. The first half is not scored.</param>
internal sealed class NeighborSession(int cycles, TextWriter output) : IAsyncDisposable
{
    private const int Nodes = 3;
    private const int Shards = 18;
    private const int StepSeconds = 2;
    private const int CycleSeconds = 24;
    private const int CalibrationSeconds = 12;

    /// <summary>Requests per second to each shard of the second node at the peak, and to each other shard.</summary>
    private const double PeakRate = 600;
    private const double QuietRate = 20;

    /// <summary>What the busy node needs at the peak and what it gets, as shares of its configured capacity.</summary>
    private const double NeededShare = 0.75;
    private const double GrantedShare = 0.6;

    private CompareCluster? _cluster;

    /// <summary>Returns true if the agent lowered the threshold and the clients' p99.</summary>
    public async Task<bool> RunAsync()
    {
        if (CpuLimit.Missing() is { } missing)
        {
            output.WriteLine(missing);
            return false;
        }
        // Recompilation would make requests cheaper in the course of a run.
        Environment.SetEnvironmentVariable("DOTNET_TieredCompilation", "0");
        var capacity = Math.Round(await PeakCoresAsync() / NeededShare, 2);
        output.WriteLine(Invariant($"capacity-cores {capacity}, of which each node gets {GrantedShare:P0}"));
        var off = await RunAsync(LearningMode.Off, capacity);
        var live = await RunAsync(LearningMode.Live, capacity);
        return live.Threshold < off.Threshold && live.MsP99 < off.MsP99;
    }

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static double RateAt(int shard, double second) => shard % Nodes != 2 ? QuietRate
        : PeakRate * (0.7 - (0.3 * Math.Cos(2 * Math.PI * second / CycleSeconds)));

    private async Task<CompareCluster> StartAsync(double capacity) => _cluster = await CompareCluster.StartAsync(
        new CompareShape(Nodes, Shards, capacity, StepSeconds, CycleSeconds / StepSeconds));

    /// <summary>The cores that the busy node uses at the peak on this machine, without a limit.</summary>
    private async Task<double> PeakCoresAsync()
    {
        await using var cluster = await StartAsync(capacity: 1);
        using var load = new CompareLoad(cluster.Endpoints, new DemoLoadPlan(
            Shards, CalibrationSeconds, (shard, _) => RateAt(shard, CycleSeconds / 2.0)));
        await load.SeedAsync();
        load.BeginIn(TimeSpan.Zero);
        await load.RunAsync(CancellationToken.None);
        var (use, now) = (new NodeUse(cluster.NodeApis), DateTimeOffset.UtcNow.ToUnixTimeSeconds());
        await use.ReadAsync();
        var cores = Enumerable.Range(1, CalibrationSeconds / 2).Select(back => use.At(2, now - back)).OfType<double>()
            .Order().ToList();
        return cores[cores.Count / 2];
    }

    private async Task<(double Threshold, double MsP99)> RunAsync(LearningMode mode, double capacity)
    {
        await using var cluster = await StartAsync(capacity);
        var seconds = cycles * CycleSeconds;
        using var load = new CompareLoad(cluster.Endpoints, new DemoLoadPlan(Shards, seconds, RateAt));
        await load.SeedAsync();
        var policy = DemoPolicy.Of(BalancerMode.Predictive, StepSeconds);
        await cluster.SetPolicyAsync(policy with
        {
            Learning = mode,
            Splits = SplitMode.Off,
            Triggers = policy.Triggers with { Threshold = BalancingPolicy.Default.Triggers.Threshold },
        });
        cluster.LimitCpu(GrantedShare * capacity);
        load.BeginIn(TimeSpan.Zero);
        await load.RunAsync(CancellationToken.None);

        var scored = load.Traffic.Between(cycles / 2 * CycleSeconds, seconds);
        var threshold = (await cluster.Api.NodeForecastsAsync())[0].Threshold;
        var moves = (await cluster.Api.MigrationsAsync()).Count(move => move.PolicyVersion is not null);
        var byCycle = Enumerable.Range(0, cycles).Select(
            cycle => Invariant($"{load.Traffic.Between(cycle * CycleSeconds, (cycle + 1) * CycleSeconds).MsP99:0.0}"));
        output.WriteLine(Invariant($"{mode}: threshold {threshold}, p99 {scored.MsP99:0.0} ms, {moves} moves, ")
            + Invariant($"{load.FailedFrom(0)} failed requests; p99 by cycle: {string.Join(' ', byCycle)}"));
        output.WriteLine(await cluster.CtlAsync("learning"));
        return (threshold, scored.MsP99);
    }
}
