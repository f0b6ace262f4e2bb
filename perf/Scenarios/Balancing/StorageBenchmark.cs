using ShardStore.Tests.Nodes;

namespace ShardStore.Scenarios.Balancing;

/// <summary>Four nodes under the default policy and a light load, of which one has less maxmemory or a slow disk, or
/// none has.</summary>
internal static class StorageBenchmark
{
    public static readonly string[] Names = ["maxmemory", "slow-disk", "healthy-disks"];

    private const int MaxMemoryMb = 64;
    private const double Cores = 0.3;

    /// <summary>A sync of the log consists of two writes, so it takes 50 ms.</summary>
    private const int SlowWritesPerSecond = 40;

    private static readonly ClusterShape s_shape = new()
    {
        Nodes = 4,
        Shards = 24,
        Loops = 1,
        CheckpointMb = 8,
        Balancer = "predictive",
        OnDisk = true,
        More = ["--disk-reserve-mb", "128", .. Testbed.SlowElections],
    };

    public static Benchmark Of(string name, int healthySeconds) => name switch
    {
        "maxmemory" => new(name, new Scenario(name, MaxMemoryAsync)
        {
            Cluster = s_shape with
            {
                CapacityCores = Cores,
                MoreOf = node => ["--maxmemory", $"{(node == 0 ? MaxMemoryMb / 2 : MaxMemoryMb)}mb"],
            },
        })
        {
            Missing = CpuLimit.Missing(),
        },
        "slow-disk" => new(name, new Scenario(name, SlowDiskAsync)
        {
            Cluster = s_shape,
            Prepare = async empty => empty.Own(
                await SmallDisk.MountExt4Async(empty.DirOf(1), Path.Combine(empty.Folder, "image"), sizeMb: 2048)),
        })
        {
            Missing = DiskLimit.Missing,
        },
        _ => new(name, new Scenario(name, run => HealthyDisksAsync(run, healthySeconds)) { Cluster = s_shape }),
    };

    private static Load Write(Run run, int keys) => run.Start(run.Cluster.Clients with
    {
        Keys = keys,
        Reads = 0,
        ValueBytes = 4096,
        HasDistinctValues = true,
        RatePerSecond = 100,
    });

    /// <summary>The first node has half the maxmemory of the others.</summary>
    private static async Task MaxMemoryAsync(Run run)
    {
        run.Cluster.LimitCpu(_ => Cores);
        var (load, fill, allBytes) = (Write(run, 1_000_000_000), 0.0, (s_shape.Nodes - 0.5) * MaxMemoryMb * (1 << 20));
        await run.SecondsUntilAsync(600, async () =>
        {
            var bytes = (await run.Api.ShardsAsync()).Sum(shard => shard.Demand?.SizeBytes ?? 0);
            fill = bytes * s_shape.Replicas / allBytes;
            return load.Errors.ContainsKey("OOM") || fill > 0.9;
        });
        run.Record("Fill at the first OOM %", 100 * fill);
        run.Record("Moves", (await run.Cluster.MovesAsync()).Length);
        run.Expect(fill >= 0.8, "no write is rejected until the cluster is 80% full");
    }

    private static async Task SlowDiskAsync(Run run)
    {
        var nodes = run.Cluster.Nodes;
        var limit = nodes.Own(await DiskLimit.MakeAsync(nodes.DirOf(1), nodes.ProcessOf(1).Id));
        var load = Write(run, keys: 1000);
        await run.WaitAsync(10);
        RecordP90("before", await load.MeasureAsync(run, 10));
        var led = await LedAsync();
        limit.Set(SlowWritesPerSecond);
        var left = await run.SecondsUntilAsync(60, async () => await LedAsync() == 0);
        RecordP90("until the leaders have left", load.Take());
        RecordP90("afterward", await load.MeasureAsync(run, 10));
        limit.Set(0);
        var back = await run.SecondsUntilAsync(120, async () => await LedAsync() >= led - 1);
        run.Record("Leaders leave after s", left);
        run.Record("Leaders return after s", back);
        run.Expect(led > 0 && left <= 30 && double.IsFinite(back), "the leaders leave within 30 s, and return");

        async Task<int> LedAsync() => (await run.Api.NodesAsync()).Single(node => node.Number == 2).ShardsLed;

        void RecordP90(string when, LoadWindow window) =>
            run.Record($"p90 ms {when}", window.Latencies.PercentileMs(90));
    }

    /// <summary>All nodes take checkpoints, and a replica moves every minute.</summary>
    private static async Task HealthyDisksAsync(Run run, int seconds)
    {
        Write(run, keys: 30_000);
        var (polls, moves) = (0, 0);
        var alarmS = await run.SecondsUntilAsync(seconds, async () =>
        {
            if (++polls % 60 == 0)
                await run.Cluster.MoveAsync((moves++ % s_shape.Shards) + 1, shard => shard.Replicas[0].Node);
            // A node stays marked for at least 30 s.
            return polls % 10 == 0 && (await run.Api.AlertsAsync()).Any(alert => alert.Kind == "slowDisk");
        });
        run.Record("A disk counts as slow after s", alarmS);
        run.Expect(double.IsInfinity(alarmS), "no disk counts as slow");
    }
}
