using System.Diagnostics;
using ShardStore.Balancer;
using ShardStore.Client;
using ShardStore.Scenarios.Compare;
using ShardStore.Tests.Nodes;
using static System.FormattableString;

namespace ShardStore.Scenarios.LargeWrites;

/// <summary>
/// Four shards on three nodes receive requests at a constant rate. Four times a day, three of them switch from small
/// reads to large writes, and a node's CPU limit allows for only one such shard. No fixed placement serves all four
/// jobs, so a shard has to move before each of them. Shards have one replica, so that a move takes their whole cost
/// along. The first day is the baseline, because its rates are forecast and nothing is known about its mix.
/// </summary>
internal sealed class LargeWritesSession(TextWriter output) : IAsyncDisposable
{
    private const int Nodes = 3;
    private const int Shards = SwitchingLoad.Shards;
    private const double CapacityCores = 0.25;
    private const int StepSeconds = 2;
    private const int TurnSeconds = 16;
    private const int JobSeconds = 10;
    private const int DaySeconds = Shards * TurnSeconds;
    private const int Days = 4;

    /// <summary>The part of a node's capacity that one shard's job takes.</summary>
    private const double JobShare = 0.55;

    private const double TrialRate = 60;

    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    /// <summary>True if the time over capacity has fallen by 70% from the third day on.</summary>
    public Task<bool> RunAsync()
    {
        var run = MeasureAsync(_stop.Token);
        _running = run;
        return run;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private static BalancingPolicy Policy => BalancingPolicy.Default with
    {
        Splits = SplitMode.Off,
        Triggers = BalancingPolicy.Default.Triggers with { HorizonMinutes = 0.5 },
        Limits = new MoveLimits { CooldownSeconds = 5, ReversalCooldowns = 1, SettleSeconds = 3 },
    };

    private static long NowSeconds => DateTimeOffset.UtcNow.ToUnixTimeSeconds();

    private async Task<bool> MeasureAsync(CancellationToken stop)
    {
        if (CpuLimit.Missing() is { } missing)
        {
            output.WriteLine(missing);
            return false;
        }
        // The nodes inherit this. Compiling hot code a second time would count as load.
        Environment.SetEnvironmentVariable("DOTNET_TieredCompilation", "0");
        await using var cluster = await CompareCluster.StartAsync(
            new CompareShape(Nodes, Shards, CapacityCores, StepSeconds, DaySeconds / StepSeconds) { Replicas = 1 });
        await using var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = cluster.Endpoints }, stop);
        var load = new SwitchingLoad(client);
        var rate = await CalibrateAsync(cluster, load, stop);
        output.WriteLine(Invariant($"{rate:0} requests/s per shard"));
        await cluster.ImportAsync(FlatHistory(rate));
        await cluster.SetPolicyAsync(Policy);
        await load.RunAsync(rate, TimeSpan.FromSeconds(6), (_, _) => false, stop);
        cluster.LimitCpu(CapacityCores);
        var (held, start) = (new HeldSeconds(() => cluster.Held), ((NowSeconds / StepSeconds) + 2) * StepSeconds);
        using var done = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var watching = held.RunAsync(done.Token);
        await load.RunAsync(
            rate, TimeSpan.FromSeconds(start + (Days * DaySeconds) - NowSeconds),
            (shard, second) => second >= start && (second - start) % TurnSeconds >= TurnSeconds - JobSeconds
                && (second - start) / TurnSeconds % Shards != shard, stop);
        await done.CancelAsync();
        await watching;
        var moves = (await cluster.Api.MigrationsAsync()).Where(move => move.PolicyVersion is not null).ToArray();
        var over = new int[Days];
        for (var day = 0; day < Days; day++)
        {
            var range = new SecondRange(start + (day * DaySeconds), start + ((day + 1) * DaySeconds));
            over[day] = held.Full(Nodes, range);
            var own = moves.Select(move => (move.StartedUnixMs / 1000) - range.From)
                .Where(second => second is >= 0 and < DaySeconds).Order();
            output.WriteLine($"day {day + 1}: {over[day]} s over capacity; moves at seconds {string.Join(' ', own)}");
        }
        output.WriteLine($"{load.Errors} requests failed or were dropped");
        return over[0] > 0 && over[2..].Average() <= 0.3 * over[0];
    }

    /// <summary>Runs the code of jobs and moves once, so that it is compiled, and returns the rate of a job.</summary>
    private static async Task<double> CalibrateAsync(CompareCluster cluster, SwitchingLoad load, CancellationToken stop)
    {
        await cluster.SetPolicyAsync(Policy with { Execution = ExecutionMode.Advise });
        var rehearsal = load.RunAsync(TrialRate, TimeSpan.FromSeconds(10), (_, _) => true, stop);
        // The last shard visits every node, and returns to the first.
        foreach (var node in Enumerable.Range(1, Nodes).Select(hop => (hop % Nodes) + 1))
            await new LeaderLayout(cluster.Api, shard => $"n{(shard == Shards ? node : shard)}").ReachAsync();
        await rehearsal;
        var (reading, writing) = (await CoresAsync(writes: false), await CoresAsync(writes: true));
        return TrialRate * JobShare * CapacityCores / Math.Max(0.01, (writing - reading) / Shards);

        async Task<double> CoresAsync(bool writes)
        {
            var (before, time) = (cluster.CpuSeconds, Stopwatch.StartNew());
            await load.RunAsync(TrialRate, TimeSpan.FromSeconds(6), (_, _) => writes, stop);
            return (cluster.CpuSeconds - before) / time.Elapsed.TotalSeconds;
        }
    }

    /// <summary>Three days of request rates, without their mix.</summary>
    private static string FlatHistory(double rate)
    {
        var (steps, values) = (3 * DaySeconds / StepSeconds, string.Concat(Enumerable.Repeat($",{(int)rate}", Shards)));
        var first = (NowSeconds / StepSeconds) - steps - 1;
        return $"# interval_s: {StepSeconds}\ntimestamp,s1,s2,s3,s4\n"
            + string.Concat(Enumerable.Range(0, steps).Select(step => $"{(first + step) * StepSeconds}{values}\n"));
    }
}
