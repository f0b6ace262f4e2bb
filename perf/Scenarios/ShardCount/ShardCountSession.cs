using System.Diagnostics;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Tests;

namespace ShardStore.Scenarios.ShardCount;

/// <summary>Checks that a cluster loses nothing by starting with few shards: it must spread over new nodes, and with
/// many keys it must serve and repair as fast as a cluster with 48 shards.</summary>
internal sealed class ShardCountSession(string trial, TextWriter output) : IAsyncDisposable
{
    public static readonly string[] Trials = ["growth", "repair"];

    private const int GrownNodes = 9;
    private const double UnevenMax = 0.2;
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_rest = TimeSpan.FromSeconds(30);

    private GrowingCluster? _cluster;

    public async Task<bool> RunAsync()
    {
        if (trial == "growth")
            return await GrowAsync();
        var (few, many) = (await RepairAsync(shards: 0), await RepairAsync(shards: 48));
        return few.P99Ms <= many.P99Ms && few.RepairSeconds <= many.RepairSeconds;
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _cluster, null) is { } cluster)
            await cluster.DisposeAsync();
    }

    private static double Unevenness(double[] values) => values.Max(value => Math.Abs((value / values.Average()) - 1));

    private async Task<bool> GrowAsync()
    {
        var cluster = _cluster = await GrowingCluster.StartAsync(shards: 0, GrownNodes, memoryMb: 512);
        using var stop = new CancellationTokenSource();
        var options = await cluster.FillAsync(keys: 300_000) with { Seconds = 3600, RatePerSecond = 1500 };
        var load = Task.Run(() => LoadGenerator.RunAsync(options, progress: null, stop.Token));
        var clock = Stopwatch.StartNew();
        for (var node = cluster.First.Count; node < GrownNodes; node++)
            await cluster.JoinAsync();
        Say($"{GrownNodes} nodes have joined after {clock.Elapsed.TotalSeconds:F0} s");
        var (shards, cores) = await RestAsync(cluster);
        await stop.CancelAsync();
        var report = await load;
        var bytes = Enumerable.Range(1, GrownNodes).Select(node => (double)shards
            .Where(shard => shard.Replicas.Any(replica => replica.Node == $"n{node}"))
            .Sum(shard => shard.Demand!.SizeBytes)).ToArray();
        Say($"at rest with {shards.Length} shards after {(clock.Elapsed - s_rest).TotalSeconds:F0} s");
        Say($"CPU is within {Unevenness(cores):P0}: {string.Join(' ', cores.Select(one => $"{one:F3}"))} cores");
        Say($"data is within {Unevenness(bytes):P0}: {string.Join(' ', bytes.Select(one => $"{one / 1e6:F1}"))} MB");
        Say($"{report.Errors} of {report.Operations} requests failed; {string.Join("; ", report.ErrorsByText.Keys)}");
        return report.Errors == 0 && Unevenness(cores) <= UnevenMax && Unevenness(bytes) <= UnevenMax;
    }

    /// <summary>Waits until every node leads a shard and nothing has changed for a while, and returns the cores that
    /// each node has used in that time.</summary>
    private async Task<(ShardView[] Shards, double[] Cores)> RestAsync(GrowingCluster cluster)
    {
        var (layout, unchanged, reported) = ("", Stopwatch.StartNew(), new HashSet<long>());
        (ShardView[] Shards, double[] CpuSeconds) seen = ([], []);
        for (var clock = Stopwatch.StartNew(); !IsAtRest(); await Waiting.LastAsync(TimeSpan.FromSeconds(1)))
        {
            Assert.True(clock.Elapsed < s_patience, $"the cluster has not spread over its nodes: {layout}");
            seen.Shards = await cluster.Api.ShardsAsync();
            var now = string.Join(' ', seen.Shards.Select(
                shard => $"{shard.Id}:{shard.Leader}/{string.Concat(shard.Replicas.Select(each => each.Node[1..]))}"));
            if (now == layout)
                continue;
            (layout, unchanged, seen.CpuSeconds) = (now, Stopwatch.StartNew(), CpuSeconds());
            foreach (var split in (await cluster.Api.ReshardsAsync()).Reshards.Where(each => reported.Add(each.Id)))
                Say($"{clock.Elapsed.TotalSeconds,4:F0} s: {split.Reason}");
        }
        var seconds = unchanged.Elapsed.TotalSeconds;
        return (seen.Shards, [.. CpuSeconds().Zip(seen.CpuSeconds, (after, before) => (after - before) / seconds)]);

        bool IsAtRest() =>
            unchanged.Elapsed > s_rest && seen.Shards.DistinctBy(shard => shard.Leader).Count() == GrownNodes;

        double[] CpuSeconds() => [.. cluster.Processes.Select(process => process.CpuTime.TotalSeconds)];
    }

    private async Task<(double P99Ms, double RepairSeconds)> RepairAsync(int shards)
    {
        var cluster = _cluster = await GrowingCluster.StartAsync(shards, nodesMax: 3, memoryMb: 3072);
        var options = await cluster.FillAsync(keys: 10_000_000) with { RatePerSecond = 4000 };
        await LoadGenerator.RunAsync(options with { Seconds = 15 }, progress: null, CancellationToken.None);
        var report = await LoadGenerator.RunAsync(
            options with { Seconds = 30 }, progress: null, CancellationToken.None);
        Assert.Equal(0, report.Errors);

        await cluster.First.KillAsync(2);
        await cluster.Api.SetPolicyAsync("""{"format":1,"limits":{"repairAfterSeconds":10}}""");
        await Waiting.UntilAsync(
            async () => (await cluster.Api.NodesAsync())[2].State == "down", s_patience, () => "n3 is not down");
        await cluster.JoinAsync();
        await Waiting.UntilAsync(
            async () => (await cluster.Api.ShardsAsync()).All(
                shard => shard.Replicas.Count(replica => replica is { IsVoter: true, Node: not "n3" }) == 3),
            s_patience, () => "the replicas of n3 have not been replaced");
        var moves = await cluster.Api.MigrationsAsync();
        var firstMs = moves.Where(move => move.To == "n4").Min(move => move.StartedUnixMs);
        var seconds = (DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - firstMs) / 1000.0;
        var count = (await cluster.Api.ShardsAsync()).Length;
        var latency = report.Latency;
        Say($"{count} shards: p50 {latency.MsP50:F1} ms, p99 {latency.MsP99:F1} ms, repair {seconds:F1} s");
        await DisposeAsync();
        return (report.Latency.MsP99, seconds);
    }

    private void Say(FormattableString line) => output.WriteLine(FormattableString.Invariant(line));
}
