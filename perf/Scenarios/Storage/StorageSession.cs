using System.Diagnostics;
using ShardStore.Tests.Nodes;
using static System.FormattableString;

namespace ShardStore.Scenarios.Storage;

/// <summary>Four nodes under the default policy and a light load, of which one has less maxmemory or a slow disk, or
/// none has.</summary>
/// <param name="trial">One of <see cref="Trials"/>.</param>
/// <param name="healthySeconds">The length of the trial with healthy disks.</param>
/// <param name="output">Receives the results.</param>
internal sealed class StorageSession(string trial, int healthySeconds, TextWriter output) : IAsyncDisposable
{
    private const int MaxMemoryMb = 64;
    private const double Cores = 0.3;

    /// <summary>A sync of the log consists of two writes, so it takes 50 ms.</summary>
    private const int SlowWritesPerSecond = 40;

    private static readonly ClusterShape s_shape = new()
    {
        UsesProcesses = true,
        Nodes = 4,
        Shards = 24,
        Loops = 1,
        CheckpointMb = 8,
        Balancer = "predictive",
        OnDisk = true,
        More = ["--disk-reserve-mb", "128", "--election-ms", "3000"],
    };

    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    public static IReadOnlyList<string> Trials { get; } = ["maxmemory", "slow-disk", "healthy-disks"];

    /// <summary>True if the trial has met its goal.</summary>
    public Task<bool> RunAsync()
    {
        var run = trial switch
        {
            "maxmemory" => MaxMemoryAsync(),
            "slow-disk" => SlowDiskAsync(),
            _ => HealthyDisksAsync(),
        };
        _running = run;
        return run;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The first node has half the maxmemory of the others. No write may be rejected until the cluster is 80%
    /// full.</summary>
    private async Task<bool> MaxMemoryAsync()
    {
        if (CpuLimit.Missing() is { } missing)
            return Report(missing, isMet: false);
        await using var cluster = await LiveCluster.StartAsync(s_shape with
        {
            CapacityCores = Cores,
            MoreOf = node => ["--maxmemory", Invariant($"{(node == 0 ? MaxMemoryMb / 2 : MaxMemoryMb)}mb")],
        });
        for (var node = 0; node < cluster.Count; node++)
            cluster.Own(new LimitedCpu(cluster.ProcessOf(node).Id));
        using var api = new AdminApi(cluster.AdminPorts);
        await using var load = await SteadyWrites.StartAsync(cluster.Endpoints, int.MaxValue);
        var (fill, allBytes) = (0.0, (cluster.Count - 0.5) * MaxMemoryMb * (1 << 20));
        await SecondsUntilAsync(600, async () =>
        {
            fill = (await api.ShardsAsync()).Sum(shard => shard.Demand?.SizeBytes ?? 0) * s_shape.Replicas / allBytes;
            return load.OutOfMemory > 0 || fill > 0.9;
        });
        var held = string.Join(", ", (await api.NodesAsync()).Select(node => node.ReplicasHeld));
        var moves = (await api.MigrationsAsync()).Length;
        return Report(
            Invariant($"{(load.OutOfMemory > 0 ? "first" : "no")} OOM at {fill:P0} of the total maxmemory; ")
            + Invariant($"{moves} moves; replicas {held}; {load.OtherErrors} other errors"),
            fill >= 0.8);
    }

    /// <summary>The leaders of the second node must leave within 30 s, and return when its disk has recovered.
    /// </summary>
    private async Task<bool> SlowDiskAsync()
    {
        if (DiskLimit.Missing is { } missing)
            return Report(missing, isMet: false);
        await using var cluster = await LiveCluster.StartAsync(s_shape, async empty => empty.Own(
            await SmallDisk.MountExt4Async(empty.DirOf(1), Path.Combine(empty.Folder, "image"), sizeMb: 2048)));
        var limit = cluster.Own(await DiskLimit.MakeAsync(cluster.DirOf(1), cluster.ProcessOf(1).Id));
        using var api = new AdminApi(cluster.AdminPorts);
        await using var load = await SteadyWrites.StartAsync(cluster.Endpoints, keys: 1000);
        await P90Async(load);
        var (healthyMs, led) = (await P90Async(load), await LedAsync());
        limit.Set(SlowWritesPerSecond);
        var left = await SecondsUntilAsync(60, async () => await LedAsync() == 0);
        var (slowMs, relievedMs) = (load.TakeP90Ms(), await P90Async(load));
        foreach (var alert in await api.AlertsAsync())
            output.WriteLine(alert.Text);
        limit.Set(0);
        var back = await SecondsUntilAsync(120, async () => await LedAsync() >= led - 1);
        return Report(
            $"{led} leaders left after {Words(left)} and returned after {Words(back)}; p90 of writes "
            + Invariant($"{healthyMs:0.0} ms before, {slowMs:0.0} ms until they had left, {relievedMs:0.0} ms then; ")
            + Invariant($"{load.OtherErrors} errors"),
            led > 0 && left <= 30 && back is not null);

        async Task<int> LedAsync() => (await api.NodesAsync()).Single(node => node.Number == 2).ShardsLed;
    }

    /// <summary>No node may count as slow, although all of them take checkpoints and a replica moves every minute.
    /// </summary>
    private async Task<bool> HealthyDisksAsync()
    {
        await using var cluster = await LiveCluster.StartAsync(s_shape);
        using var api = new AdminApi(cluster.AdminPorts);
        await using var load = await SteadyWrites.StartAsync(cluster.Endpoints, keys: 30_000);
        var (polls, moves, alarm) = (0, 0, default(string));
        var seconds = await SecondsUntilAsync(healthySeconds, async () =>
        {
            if (++polls % 60 == 0)
            {
                var shard = await api.ShardAsync((moves % s_shape.Shards) + 1);
                var holders = shard.Replicas.Select(replica => replica.Node).ToArray();
                var free = (await api.NodesAsync()).Select(node => node.Name).Except(holders).FirstOrDefault();
                moves += free is not null && await api.TryMigrateAsync(shard.Id, holders[0], free) ? 1 : 0;
            }
            // A node stays marked for at least 30 s.
            if (polls % 10 == 0)
                alarm = (await api.AlertsAsync()).FirstOrDefault(alert => alert.Kind == "slowDisk")?.Text;
            return alarm is not null;
        });
        return Report(
            alarm is null ? Invariant($"no node was marked in {healthySeconds} s, with {moves} replica moves")
                : $"after {Words(seconds)}: {alarm}",
            alarm is null);
    }

    private async Task<double> P90Async(SteadyWrites load)
    {
        await Task.Delay(TimeSpan.FromSeconds(10), _stop.Token);
        return load.TakeP90Ms();
    }

    /// <summary>Asks once a second. Null if the time runs out.</summary>
    private async Task<double?> SecondsUntilAsync(int secondsMax, Func<Task<bool>> isReached)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds(1));
        for (var time = Stopwatch.StartNew(); time.Elapsed.TotalSeconds < secondsMax;)
        {
            if (await pace.WaitForNextTickAsync(_stop.Token) && await isReached())
                return time.Elapsed.TotalSeconds;
        }
        return null;
    }

    private static string Words(double? seconds) => seconds is null ? "too long" : Invariant($"{seconds:0} s");

    private bool Report(string result, bool isMet)
    {
        output.WriteLine($"{trial}: {result}");
        return isMet;
    }

    /// <summary>A CPU limit that its cluster can remove once the process has exited.</summary>
    private sealed class LimitedCpu : IAsyncDisposable
    {
        private readonly CpuLimit _limit;

        public LimitedCpu(int processId)
        {
            _limit = CpuLimit.Make(Invariant($"shardstore-{processId}"));
            _limit.Add(processId);
            _limit.Set(Cores);
        }

        public ValueTask DisposeAsync()
        {
            _limit.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
