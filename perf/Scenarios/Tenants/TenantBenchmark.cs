using ShardStore.Balancer;
using ShardStore.Cli.Access;
using ShardStore.Cli.Tools.Bench;
using ShardStore.Node.Interfaces.Server.Admission;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Scenarios.Tenants;

/// <summary>Measures how clients and tenants share a saturated cluster through one kind of port.</summary>
internal sealed class TenantBenchmark(Run run, bool isStandalone)
{
    public static readonly string[] Names = ["light", "weights", "isolation", "maximum"];

    private const int Keys = 51_000;
    private const int Depth = 1000;
    private const int Seconds = 4;
    private const double LimitedCores = 0.3;
    private const double ForgettingSeconds = BulkWatch.LightMemoryMicros / 1e6;

    private static readonly TenantRules[] s_weighted = [new() { Name = "many" }, new() { Name = "few", Weight = 3 }];
    private static readonly ClusterShape s_shape =
        new() { HasStandalonePorts = true, OnDisk = true, Loops = 1, MemoryMb = 1024, More = Testbed.SlowElections };

    private LiveCluster Nodes => run.Cluster.Nodes;

    public static Benchmark Of(IReadOnlyList<string> trials)
    {
        return new("tenants", On("cluster ports", isStandalone: false), On("standalone ports", isStandalone: true))
        {
            Missing = trials is ["light"] ? null : CpuLimit.Missing(),
        };

        Scenario On(string name, bool isStandalone) =>
            new(name, run => new TenantBenchmark(run, isStandalone).PlayAsync(trials))
            {
                Cluster = s_shape,
                Keys = clients => clients with { Keys = Keys },
            };
    }

    /// <summary>Connections that each send a pipeline again as soon as all its replies have arrived.</summary>
    private static BenchOptions Bulk(BenchOptions clients, int connections, int depth = Depth, double reads = 0) =>
        clients with { Connections = connections, Pipeline = depth, Reads = reads };

    private static BenchOptions Paced(BenchOptions clients, double perSecond) =>
        clients with { Connections = clients.Endpoints.Count, Pipeline = Depth, RatePerSecond = perSecond };

    /// <summary>The last trial kills a node.</summary>
    private async Task PlayAsync(IReadOnlyList<string> trials)
    {
        await using (run.Start(Bulk(Clients(), 12, Depth / 4, reads: 0.3), Paced(Clients(), 1000)))
            await run.WaitAsync(15);
        Func<Task>[] all = [LightAsync, WeightsAsync, IsolationAsync, MaximumAsync];
        foreach (var (_, play) in Names.Zip(all).Where(trial => trials.Contains(trial.First)))
            await play();
    }

    private BenchOptions Clients(string? user = null) => run.Cluster.Clients with
    {
        Endpoints = [.. (isStandalone ? Nodes.StandalonePorts : Nodes.Ports).Select(Testbed.At)],
        RoundRobin = isStandalone,
        OneNodeEach = !isStandalone,
        Keys = Keys,
        Login = user is null ? null : new ClientLogin(user, "any"),
    };

    /// <summary>Runs loads side by side, and measures each of them once they have settled.</summary>
    private async Task<LoadWindow[]> MeasureAsync(double settleSeconds, params BenchOptions[] parts)
    {
        var loads = Array.ConvertAll(parts, part => run.Start(part));
        await run.WaitAsync(settleSeconds);
        var windows = await Task.WhenAll(loads.Select(load => load.MeasureAsync(run, Seconds)));
        foreach (var load in loads)
            await load.DisposeAsync();
        run.Expect(windows.All(window => window.Errors == 0), "no request fails");
        return windows;
    }

    private async Task LightAsync()
    {
        foreach (var (command, reads) in new[] { ("GET", 1), ("SET", 0) })
        {
            // The nodes must have forgotten the light clients.
            var alone = (await MeasureAsync(ForgettingSeconds, Bulk(Clients(), 50, reads: reads)))[0];
            var both = await MeasureAsync(1, Bulk(Clients(), 50, reads: reads), Paced(Clients(), 200));
            var (p99, kept) = (both[1].MsP99, both[0].PerSecond / alone.PerSecond);
            run.Record($"Light p99 ms beside {command}", p99);
            run.Record($"Share of {command} alone", kept);
            var valkey = await ValkeyP99Async(reads) ?? 100;
            run.Expect(p99 <= Math.Min(50, valkey / 2) && kept >= 0.8, $"a light client is prompt beside {command}");
        }
    }

    private async Task<double?> ValkeyP99Async(int reads)
    {
        if (Environment.GetEnvironmentVariable("SHARDSTORE_TEST_VALKEY") is not { } program)
            return null;
        var folder = Directory.CreateDirectory(Path.Combine(Nodes.Folder, $"valkey{reads}"));
        using var valkey = await RedisProcess.StartProgramAsync(
            program, "--appendonly", "yes", "--appendfsync", "always", "--dir", folder.FullName,
            "--auto-aof-rewrite-percentage", "0");
        var clients = Clients() with { Endpoints = [Testbed.At(valkey.Port)] };
        await LoadGenerator.FillAsync(clients, run.Stop);
        var p99 = (await MeasureAsync(1, Bulk(clients, 50, reads: reads), Paced(clients, 200)))[1].MsP99;
        run.Record($"Light p99 ms beside {(reads == 1 ? "GET" : "SET")}", p99, row: "valkey");
        return p99;
    }

    private async Task WeightsAsync()
    {
        await DefineAsync(LimitedCores, s_weighted);
        var (many, few) = (Bulk(Clients("many"), 60, Depth / 4), Bulk(Clients("few"), 6));
        var alone = Math.Min(await AloneAsync(few), await AloneAsync(many));
        await DefineAsync(LimitedCores, s_weighted);
        var both = await MeasureAsync(1, many, few);
        var ratio = both[1].PerSecond / both[0].PerSecond;
        run.Record("Rate of weight 3 to weight 1", ratio);
        run.Record("Rate of a tenant alone", alone);
        run.Expect(Math.Abs((ratio / 3) - 1) <= 0.15 && alone >= 0.9, "the rates follow the weights");
    }

    /// <summary>Runs a load in turns without tenants and as the only active tenant, and returns the ratio.</summary>
    private async Task<double> AloneAsync(BenchOptions bulk)
    {
        await using var load = run.Start(bulk);
        await run.WaitAsync(ForgettingSeconds);
        var sums = new double[2];
        foreach (var side in (int[])[0, 1, 1, 0])
        {
            await DefineAsync(LimitedCores, side == 0 ? [] : s_weighted);
            sums[side] += (await load.MeasureAsync(run, Seconds)).PerSecond;
        }
        return sums[1] / sums[0];
    }

    private async Task IsolationAsync()
    {
        await DefineAsync(LimitedCores, new() { Name = "calm" }, new() { Name = "greedy" });
        var terms = await run.Cluster.TermsAsync();
        var rate = 0.2 * (await MeasureAsync(1, Bulk(Clients("calm"), 63, depth: 1)))[0].PerSecond;
        var calm = Paced(Clients("calm"), rate);
        var before = (await MeasureAsync(1, calm))[0];
        var beside = (await MeasureAsync(1, calm, Bulk(Clients("greedy"), 30)))[0];
        // A node that is still compiling, or that has a backlog, would make the baseline easy to meet.
        var alone = Math.Min(before.MsP99, (await MeasureAsync(1, calm))[0].MsP99);
        run.Record("Share of a calm tenant's rate", beside.PerSecond / rate);
        run.Record("Its p99 ms", beside.MsP99);
        run.Record("Its p99 ms alone", alone);
        run.Expect(beside.PerSecond >= 0.99 * rate && beside.MsP99 <= 3 * alone, "a calm tenant is not disturbed");
        run.Expect(await run.Cluster.TermsAsync() == terms, "the load causes no election");
    }

    /// <summary>The tenant moves to another node as the controller is killed.</summary>
    private async Task MaximumAsync()
    {
        const double unitsMax = 5000;
        await DefineAsync(cores: 1, new TenantRules { Name = "limited", UnitsMax = unitsMax });
        var controller = (await run.Api.ClusterAsync()).MetaLeader![1] - '1';
        run.Record("Units/s with a maximum of 5,000", await RateAsync((controller + 1) % s_shape.Nodes, 1));
        await Nodes.KillAsync(controller);
        var after = await RateAsync((controller + 2) % s_shape.Nodes, 5);
        run.Record("The same after a failover", after);
        run.Expect(Math.Abs((after / unitsMax) - 1) <= 0.1, "the maximum holds after a failover");

        // The shard with the node's own index is one that it leads.
        async Task<double> RateAsync(int node, double settleSeconds) => (await MeasureAsync(
            settleSeconds, Bulk(Clients("limited"), 4, depth: 100, reads: 1) with
            {
                Endpoints = [Clients().Endpoints[node]],
                OneNodeEach = false,
                Demand = new RangeDemand(RangeDemand.Part(node, s_shape.Shards), rateAt: null),
            }))[0].PerSecond;
    }

    /// <summary>Each tenant gets one user with its name.</summary>
    private async Task DefineAsync(double cores, params TenantRules[] tenants)
    {
        run.Cluster.LimitCpu(_ => cores);
        using var client = await Nodes.ConnectAsync();
        foreach (var tenant in tenants)
            Assert.Equal("+OK", client.Call($"ACL SETUSER {tenant.Name} on nopass ~* +@all"));
        await run.Cluster.SetPolicyAsync(BalancingPolicy.Default with
        {
            Mode = BalancerMode.Off,
            Tenants = [.. tenants.Select(tenant => tenant with { Users = [tenant.Name] })],
        });
        await run.Cluster.PlaceLeadersAsync();
        await run.WaitAsync(1);
    }
}
