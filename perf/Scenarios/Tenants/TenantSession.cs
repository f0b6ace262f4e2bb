using ShardStore.Balancer;
using ShardStore.Node.Interfaces.Server.Admission;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Scenarios.Tenants;

/// <summary>Measures how clients and tenants share a saturated cluster, on both ports. Each line of the output ends
/// with whether its goal was met.</summary>
internal sealed class TenantSession(IReadOnlyList<string> chosen, TextWriter output) : IAsyncDisposable
{
    /// <summary>In the order in which they run. The last one kills a node.</summary>
    public static readonly string[] Trials = ["light", "weights", "isolation", "maximum"];

    private const int BulkConnections = 50;
    private const int Depth = 1000;
    private const double LimitedCores = 0.3;

    private static readonly bool[] s_both = [false, true];
    private static readonly TenantRules[] s_weighted = [new() { Name = "many" }, new() { Name = "few", Weight = 3 }];
    private static readonly TimeSpan s_warmUp = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_forgetting = TimeSpan.FromMicroseconds(BulkWatch.LightMemoryMicros);
    private static readonly TimeSpan s_settling = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_measured = TimeSpan.FromSeconds(4);

    private TenantCluster _cluster = null!;
    private Task? _end;
    private bool _isMet = true;

    public async Task<bool> RunAsync()
    {
        _cluster = new TenantCluster(await LiveCluster.StartAsync(TenantCluster.Shape));
        await _cluster.FillAsync();
        await WarmUpAsync();
        if (chosen.Contains("light"))
            await LightClientAsync();
        foreach (var isStandalone in s_both.Where(_ => chosen.Contains("weights")))
            await WeightsAsync(isStandalone);
        foreach (var isStandalone in s_both.Where(_ => chosen.Contains("isolation")))
            await IsolationAsync(isStandalone);
        if (chosen.Contains("maximum"))
            await MaximumAsync();
        return _isMet;
    }

    public ValueTask DisposeAsync() => new(_end ??= _cluster?.DisposeAsync().AsTask() ?? Task.CompletedTask);

    private static string PortName(bool isStandalone) => isStandalone ? "standalone ports" : "cluster ports";

    private static async Task<double[]> RatesAsync(TimeSpan duration, params BulkLoad[] loads)
    {
        await Waiting.LastAsync(s_settling);
        Array.ForEach(loads, load => load.TakeRate());
        await Waiting.LastAsync(duration);
        return Array.ConvertAll(loads, load => load.TakeRate());
    }

    private static async Task<double> RateAsync(Target[] targets, int connections, int depth, bool isWrite = true)
    {
        await using var load = new BulkLoad(targets, connections, depth, isWrite);
        return (await RatesAsync(s_measured / 2, load))[0];
    }

    private static async Task<(PacedLoad Paced, double BulkRate)> BesideAsync(BulkLoad bulk, PacedLoad paced)
    {
        await using (bulk)
        {
            await RatesAsync(TimeSpan.Zero, bulk);
            return (await paced.RunAsync(), bulk.TakeRate());
        }
    }

    private static Task<(PacedLoad Paced, double BulkRate)> LightBesideBulkAsync(Target[] targets, bool isWrite) =>
        BesideAsync(new BulkLoad(targets, BulkConnections, Depth, isWrite), new PacedLoad(targets, 200, s_measured));

    private static async Task<double?> ValkeyP99Async(bool isWrite)
    {
        if (Environment.GetEnvironmentVariable("SHARDSTORE_TEST_VALKEY") is not { } program)
            return null;
        var folder = Directory.CreateTempSubdirectory("shardstore-valkey-");
        try
        {
            using var valkey = await RedisProcess.StartProgramAsync(
                program, "--appendonly", "yes", "--appendfsync", "always", "--dir", folder.FullName,
                "--auto-aof-rewrite-percentage", "0");
            Target[] targets = [new(valkey.Port, TenantCluster.Keys)];
            await new BulkLoad(targets, TenantCluster.Keys.Length / Depth, Depth, isWrite: true).DisposeAsync();
            return (await LightBesideBulkAsync(targets, isWrite)).Paced.P99Ms;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Ends with bulk loads alone, so that the nodes have forgotten the light clients.</summary>
    private async Task WarmUpAsync()
    {
        Target[] targets = [.. s_both.SelectMany(isStandalone => _cluster.Targets(isStandalone))];
        await using var writes = new BulkLoad(targets, connections: 12, Depth / 4, isWrite: true);
        await using var reads = new BulkLoad(targets, connections: 6, Depth / 4, isWrite: false);
        await new PacedLoad(targets, perSecond: 1000, s_warmUp).RunAsync();
        await Waiting.LastAsync(s_forgetting);
    }

    private async Task LightClientAsync()
    {
        var alone = new Dictionary<(bool, bool), double>();
        foreach (var (isWrite, isStandalone) in s_both.SelectMany(_ => s_both, (write, port) => (write, port)))
        {
            alone[(isWrite, isStandalone)] =
                await RateAsync(_cluster.Targets(isStandalone), BulkConnections, Depth, isWrite);
        }
        foreach (var isWrite in s_both)
        {
            var valkey = await ValkeyP99Async(isWrite);
            foreach (var isStandalone in s_both)
            {
                var (light, rate) = await LightBesideBulkAsync(_cluster.Targets(isStandalone), isWrite);
                var (p99, kept) = (light.P99Ms, rate / alone[(isWrite, isStandalone)]);
                Report(
                    p99 <= Math.Min(50, valkey / 2 ?? 50) && kept >= 0.8,
                    $"light, {PortName(isStandalone)}, bulk {(isWrite ? "SET" : "GET")}",
                    $"p99 {p99:0.0} ms (Valkey {valkey ?? double.NaN:0.0}), bulk {rate:0}/s ({kept:0.00} of alone)");
            }
        }
        await Waiting.LastAsync(s_forgetting);
    }

    private async Task IsolationAsync(bool isStandalone)
    {
        await DefineAsync(LimitedCores, new() { Name = "calm" }, new() { Name = "greedy" });
        var (calm, greedy) = (_cluster.Targets(isStandalone, "calm"), _cluster.Targets(isStandalone, "greedy"));
        var (terms, rate) = (await _cluster.TermsAsync(), 0.2 * await RateAsync(calm, connections: 63, depth: 1));
        var alone = (await new PacedLoad(calm, rate, s_measured).RunAsync()).P99Ms;
        var (beside, bulkRate) = await BesideAsync(
            new BulkLoad(greedy, connections: 30, Depth, isWrite: true), new PacedLoad(calm, rate, s_measured * 1.5));
        // A node that is still compiling, or that has a backlog, would make the baseline easy to meet.
        await Waiting.LastAsync(s_settling);
        alone = Math.Min(alone, (await new PacedLoad(calm, rate, s_measured).RunAsync()).P99Ms);
        var elections = await _cluster.TermsAsync() - terms;
        Report(
            beside.Throughput >= 0.99 && beside.P99Ms <= 3 * alone && elections == 0,
            $"isolation, {PortName(isStandalone)}, {rate:0}/s beside {bulkRate:0}/s",
            $"throughput {beside.Throughput:0.000}, p99 {beside.P99Ms:0} ms ({alone:0} alone), {elections} elections");
    }

    /// <summary>Runs a load in turns without tenants and as the only active tenant, and returns the ratio.</summary>
    private async Task<double> AloneAsync(bool isStandalone, string tenant, int connections, int depth)
    {
        await using var load = new BulkLoad(_cluster.Targets(isStandalone, tenant), connections, depth, isWrite: true);
        await Waiting.LastAsync(s_forgetting);
        var sums = new double[2];
        foreach (var side in (int[])[0, 1, 1, 0])
        {
            await _cluster.SetTenantsAsync(side == 0 ? [] : s_weighted);
            load.TakeRate();
            await Waiting.LastAsync(s_measured);
            sums[side] += load.TakeRate();
        }
        return sums[1] / sums[0];
    }

    private async Task WeightsAsync(bool isStandalone)
    {
        await DefineAsync(LimitedCores, s_weighted);
        var fewAlone = await AloneAsync(isStandalone, "few", connections: 6, Depth);
        var manyAlone = await AloneAsync(isStandalone, "many", connections: 60, Depth / 4);
        await _cluster.SetTenantsAsync(s_weighted);
        var (many, few) = (_cluster.Targets(isStandalone, "many"), _cluster.Targets(isStandalone, "few"));
        await using var first = new BulkLoad(many, connections: 60, Depth / 4, isWrite: true);
        await using var second = new BulkLoad(few, connections: 6, Depth, isWrite: true);
        var rates = await RatesAsync(s_measured, first, second);
        Report(
            Math.Abs((rates[1] / rates[0] / 3) - 1) <= 0.15 && Math.Min(manyAlone, fewAlone) >= 0.9,
            $"weights, {PortName(isStandalone)}",
            $"1:{rates[1] / rates[0]:0.00}, alone {manyAlone:0.00} and {fewAlone:0.00}");
    }

    /// <summary>A controller can be killed only once, so each port has a tenant of its own.</summary>
    private async Task MaximumAsync()
    {
        const double unitsMax = 5000;
        await DefineAsync(
            cores: 1, new() { Name = "port0", UnitsMax = unitsMax }, new() { Name = "port1", UnitsMax = unitsMax });
        var controller = await _cluster.ControllerAsync();
        var before = await LoadAsync((controller + 1) % TenantCluster.Nodes, TimeSpan.FromSeconds(1));
        await _cluster.KillAsync(controller);
        var after = await LoadAsync((controller + 2) % TenantCluster.Nodes, TimeSpan.FromSeconds(5));
        for (var port = 0; port < s_both.Length; port++)
        {
            Report(
                Math.Abs((after[port] / unitsMax) - 1) <= 0.1, $"maximum of {unitsMax}, {PortName(s_both[port])}",
                $"{before[port]:0} units/s before the move, and {after[port]:0} from 5 s after it");
        }

        async Task<double[]> LoadAsync(int node, TimeSpan wait)
        {
            await using var cluster = new BulkLoad([_cluster.Targets(false, "port0")[node]], 4, 100, isWrite: false);
            await using var standalone = new BulkLoad([_cluster.Targets(true, "port1")[node]], 4, 100, isWrite: false);
            await Waiting.LastAsync(wait - s_settling);
            return await RatesAsync(s_measured / 2, cluster, standalone);
        }
    }

    private async Task DefineAsync(double cores, params TenantRules[] tenants)
    {
        if (CpuLimit.Missing() is { } reason)
            await output.WriteLineAsync($"The nodes run without a CPU limit: {reason}");
        else
            _cluster.LimitCpu(cores);
        await _cluster.SetTenantsAsync(tenants);
        await _cluster.PlaceLeadersAsync();
    }

    private void Report(bool isMet, FormattableString trial, FormattableString result)
    {
        _isMet &= isMet;
        output.WriteLine(string.Join(
            ": ", FormattableString.Invariant(trial), FormattableString.Invariant(result), isMet ? "met" : "MISSED"));
    }
}
