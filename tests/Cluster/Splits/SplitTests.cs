using ShardStore.Client;
using ShardStore.Cluster.Tests.Clients;
using ShardStore.Cluster.Tests.Forecasts;
using ShardStore.Tests;
using ShardStore.Tests.Load;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Splits;

/// <summary>Splits and merges on real nodes, under a load that checks every reply.</summary>
public sealed class SplitTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(180);
    private readonly Figures _figures = new(output);

    [Fact]
    public async Task No_call_fails_and_no_write_is_lost_through_a_split_a_merge_and_a_restart()
    {
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape { Shards = 2 });
        using var api = new AdminApi(cluster.AdminPorts);
        await FillAsync(cluster, keys: 4_000, valueBytes: 200);
        await using var load = await StartLoadAsync(cluster, LoadShape.Light(shards: 8));

        await CtlAsync(cluster, "split", "1", "--at", "2048,4096", "--watch");
        await CtlAsync(cluster, "merge", "5", "2", "--watch");
        await EndAsync(load, cluster);
        for (var node = 0; node < cluster.Count; node++)
            await cluster.KillAsync(node);
        for (var node = 0; node < cluster.Count; node++)
            cluster.Start(node);
        await cluster.WaitReadyAsync();

        var shards = (await api.ShardsAsync()).Select(shard => (shard.Id, shard.FirstSlot, shard.LastSlot));
        Assert.Equal([(3, 0, 2047), (4, 2048, 4095), (6, 4096, 16383)], shards.Order());
        Assert.Empty(await load.ReadBackAsync(cluster.Endpoints));
        await AssertFilledAsync(cluster, keys: 4_000, valueBytes: 200);
    }

    [LongFact]
    public async Task A_split_finishes_although_the_controller_is_killed_and_a_backup_runs()
    {
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape { Shards = 2 });
        using var api = new AdminApi(cluster.AdminPorts);
        await FillAsync(cluster, keys: 20_000, valueBytes: 5_000);
        await using var load = await StartLoadAsync(cluster, LoadShape.Light(shards: 8));
        var controller = (await api.NodesAsync()).Single(node => node.IsMetaLeader).Number - 1;

        await CtlAsync(cluster, "split", "1");
        await cluster.RestartAsync(controller);
        await cluster.WaitReadyAsync();
        var directory = Path.Combine(cluster.Folder, "backup");
        await CtlAsync(cluster, "backup", "--to", directory);
        await UntilDoneAsync(api, cluster);

        await EndAsync(load, cluster);
        await AssertFilledAsync(cluster, keys: 20_000, valueBytes: 5_000);
        await using var copy = await LiveCluster.StartAsync(new ClusterShape { Nodes = 1, Replicas = 1 });
        await CtlAsync(copy, "restore", "--from", directory);
        await AssertFilledAsync(copy, keys: 20_000, valueBytes: 5_000);
    }

    [LongToolFact(StockClientTests.Python, StockClientTests.RedisPy, NodePackages.Npm, RedisCliLoad.Program)]
    public async Task Stock_clients_get_no_error_from_a_split_and_a_merge()
    {
        await NodePackages.InstallAsync();
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape { Shards = 6 });
        var (place, port) = (new ClientPlace(cluster.Ports[0], Certificates: null), $"{cluster.Ports[0]}");
        var script = Path.Combine(AppContext.BaseDirectory, "Clients", "python_cluster.py");
        await using var python = await ScriptLoad.StartAsync(StockClientTests.Python, script, port, "py");
        await using var ioredis = await ScriptLoad.StartAsync(NodePackages.Node, NodePackages.Script, "ioredis", port);
        await using var node = await ScriptLoad.StartAsync(NodePackages.Node, NodePackages.Script, "node-redis", port);
        await using var stackExchange = await StackExchangeLoad.StartAsync(place);

        await CtlAsync(cluster, "split", "1", "--watch");
        await CtlAsync(cluster, "merge", "8", "2", "--watch");

        foreach (var report in await Task.WhenAll(
            python.StopAsync(), ioredis.StopAsync(), node.StopAsync(), stackExchange.StopAsync()))
            await report.AssertFlawlessAsync(cluster);
    }

    [LongFact]
    public async Task The_children_inherit_history_pins_and_profiles_and_can_be_planned_with()
    {
        const string Policy = """
            { "format": 1, "mode": "predictive", "pinnedShards": [1],
              "profiles": [{ "shards": [1], "growthPercentPerDay": 5 }, { "shards": [2], "growthPercentPerDay": 9 }] }
            """;
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape { Shards = 3 });
        using var api = new AdminApi(cluster.AdminPorts);
        var history = Path.Combine(cluster.Folder, "history.csv");
        await File.WriteAllTextAsync(history, DayCurves.Trace(shards: 3));
        await CtlAsync(cluster, "series", "import", history);
        await api.SetPolicyAsync(Policy);

        await CtlAsync(cluster, "split", "1", "--watch");
        await CtlAsync(cluster, "merge", "5", "2", "--watch");

        await api.SetPolicyAsync(Policy);
        await Waiting.UntilAsync(
            async () => (await api.ForecastsAsync()).Count(forecast => forecast is
            { Shard: 4 or 6, HistorySteps: > DayCurves.Steps / 2, Parts: [{ Name: "growth" }] }) == 2,
            Patience, () => "the children's forecasts lack the history or the profile");
        Assert.Contains("is assumed to repeat the last day", await CtlAsync(cluster, "plan", "--days", "2"));
        await api.DrainAsync((await api.ShardAsync(4)).Leader!);
        var why = "";
        await Waiting.UntilAsync(
            async () => (why = await api.WhyAsync(4)).Contains("the policy pins the shard", StringComparison.Ordinal),
            LiveCluster.ReadyTimeout, () => why);
    }

    [SoakFact]
    public async Task A_shard_of_a_gigabyte_is_split_and_merged_under_load()
    {
        var shape = new ClusterShape { Shards = 2, MemoryMb = 3_500, OnDisk = true };
        await using var cluster = await LiveCluster.StartAsync(shape);
        using var api = new AdminApi(cluster.AdminPorts);
        await FillAsync(cluster, keys: 1_000_000, valueBytes: 1_000, slotEnd: 8192);
        await using var load = await StartLoadAsync(cluster, new LoadShape { Shards = 4, WorkersAShard = 1 });

        Node.Interfaces.Admin.Contracts.ReshardRequest[] steps = [new("split", [1]), new("merge", [3, 4])];
        foreach (var step in steps)
        {
            // The checkpoints of the previous step must not raise the baseline.
            await load.WaitOperationsAsync(10_000, Patience);
            await MeasureAsync("before", _ => load.WaitOperationsAsync(15_000, Patience));
            // Starting ctl would take a core from the nodes.
            var takeover = await MeasureAsync(
                step.Kind!, watch => api.ReshardAsync(step, 3 * Patience, watch.Note));
            _figures.Write($"{step.Kind}, during the takeover: large shard: {takeover.Calls()}");
        }
        _figures.Write(await CtlAsync(cluster, "reshards"));

        await EndAsync(load, cluster);
        await AssertFilledAsync(cluster, keys: 1_000_000, valueBytes: 1_000, slotEnd: 8192);

        async Task<TakeoverWatch> MeasureAsync(string phase, Func<TakeoverWatch, Task> run)
        {
            load.ResetGaps();
            var (own, other) = (load.BeginPhase(quarter => quarter < 2), load.BeginPhase(quarter => quarter >= 2));
            var takeover = new TakeoverWatch(own);
            await run(takeover);
            // The old shards are deleted last.
            await load.WaitOperationsAsync(1_000, Patience);
            load.BeginPhase();
            var gaps = load.Histories.Select(history => $"{history.LongestGap.TotalMilliseconds:0}").ToList();
            _figures.Write($"{phase}: large shard: {own}; other shard: {other}; "
                + $"longest gap between writes by quarter of the slots: {string.Join(", ", gaps)} ms");
            return takeover;
        }
    }

    [LongFact]
    public async Task A_cluster_with_one_shard_splits_it_and_spreads_the_load_over_five_nodes()
    {
        var shape = new ClusterShape
        {
            Nodes = 5,
            Shards = 1,
            Balancer = "predictive",
            CapacityCores = 0.5,
            More = ["--forecast-step-seconds", "10"],
        };
        await using var cluster = await LiveCluster.StartAsync(shape);
        using var api = new AdminApi(cluster.AdminPorts);
        await api.SetPolicyAsync("""{ "format": 1, "splits": "automatic" }""");
        await using var load = await StartLoadAsync(cluster, new LoadShape { Shards = 32, WorkersAShard = 1 });

        var (seen, why, waited) = ("", "", System.Diagnostics.Stopwatch.StartNew());
        await Waiting.UntilAsync(
            async () =>
            {
                var nodes = await api.NodesAsync();
                seen = string.Join(", ", nodes.Select(node => $"{node.ShardsLed} of {node.ReplicasHeld}"));
                if (waited.Elapsed > 1.9 * Patience && why == "")
                    why = await CtlAsync(cluster, "shards") + await CtlAsync(cluster, "migrations");
                return nodes.Min(node => node.ShardsLed) is > 0 and var least
                    && nodes.Max(node => node.ShardsLed) <= least + 1;
            },
            2 * Patience, () => $"the nodes lead {seen}\n{why}");

        await EndAsync(load, cluster);
        _figures.Write($"after {waited.Elapsed.TotalSeconds:0} s the nodes lead {seen}");
    }

    private static Task UntilDoneAsync(AdminApi api, LiveCluster cluster) => Waiting.UntilAsync(
        async () => (await api.ReshardsAsync()).Reshards is [_, ..] all && all.All(each => each.Stage == "Done"),
        Patience, cluster.Errors);

    private static Task<string> CtlAsync(LiveCluster cluster, params string[] words) =>
        Ctl.RunAsync(cluster.AdminPorts[0], words);

    private static async Task<CheckedLoad> StartLoadAsync(LiveCluster cluster, LoadShape shape)
    {
        var load = await CheckedLoad.StartAsync(cluster.Endpoints, shape);
        await load.WaitServedAsync(Patience);
        return load;
    }

    private static async Task EndAsync(CheckedLoad load, LiveCluster cluster)
    {
        await load.WaitServedAsync(Patience);
        var counts = await load.StopAsync();
        Assert.True(
            counts is { Unknown: 0, NotDone: 0, FailedReads: 0 }, $"{counts}: {string.Join("; ", load.Problems)}");
        Assert.Empty(load.Problems);
        Assert.Empty(await load.ReadBackAsync(cluster.Endpoints));
    }

    private static Task FillAsync(LiveCluster cluster, int keys, int valueBytes, int slotEnd = 16384) =>
        ForEachKeyAsync(cluster, keys, slotEnd, async (client, key) =>
            (await client.SetAsync(key, key.PadRight(valueBytes, 'v'))).EnsureDone());

    private static Task AssertFilledAsync(LiveCluster cluster, int keys, int valueBytes, int slotEnd = 16384) =>
        ForEachKeyAsync(cluster, keys, slotEnd, async (client, key) =>
            Assert.Equal(key.PadRight(valueBytes, 'v'), await client.GetStringAsync(key)));

    private static async Task ForEachKeyAsync(
        LiveCluster cluster, int keys, int slotEnd, Func<ShardStoreClient, string, Task> use)
    {
        var options = new ClientOptions { Endpoints = cluster.Endpoints, Deadline = Patience, AttemptsMax = 100 };
        await using var client = await ShardStoreClient.ConnectAsync(options);
        var names = Enumerable.Range(0, int.MaxValue).Select(number => $"filled:{number}")
            .Where(key => Resp.HashSlot.Of(System.Text.Encoding.ASCII.GetBytes(key)) < slotEnd).Take(keys);
        foreach (var chunk in names.Chunk(500))
            await Task.WhenAll(chunk.Select(key => use(client, key)));
    }
}
