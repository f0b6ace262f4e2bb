using System.Net;
using ShardStore.Client;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Placement;

/// <summary>Restarts, upgrades, maintenance and drains, done as the manual describes them.</summary>
[Trait("Category", Categories.Slow)]
public sealed class PlannedStopTests(ITestOutputHelper output)
{
    private readonly Figures _figures = new(output);

    /// <summary>With SHARDSTORE_PREVIOUS_PROGRAM, the shardstore.dll of an earlier release, this is an upgrade.
    /// </summary>
    [LongFact]
    public async Task After_a_rolling_restart_the_leaders_are_even_again_and_no_call_has_failed()
    {
        var previous = Environment.GetEnvironmentVariable("SHARDSTORE_PREVIOUS_PROGRAM");
        await using var scene = await PlacementScene.StartAsync(
            new ClusterShape { Shards = 48, FirstProgram = previous });
        await scene.StartLoadAsync();
        for (var node = 0; node < 3; node++)
        {
            if (previous is null || node > 0)
                await scene.CtlAsync("can-stop", $"n{node + 1}", "--watch");
            await scene.Cluster.StopAsync(node);
            scene.Cluster.Start(node);
            await UntilReadyAsync(scene.Cluster, node);
        }
        var even = await scene.UntilEvenAsync(3);
        Assert.All(await scene.Api.MigrationsAsync(), move => Assert.Equal("leaderTransfer", move.Kind));
        await Waiting.UntilAsync(
            async () => (await scene.Api.EventsAsync()).Count(entry => entry.Kind == "restart") == 3,
            PlacementScene.Patience, () => "the events do not show three restarts");
        _figures.Write($"leaders even {even.TotalSeconds:0} s after the last restart: {await scene.EndLoadAsync()}");
    }

    [LongFact]
    public async Task A_node_in_maintenance_leads_nothing_and_a_drain_of_48_shards_fails_no_call()
    {
        await using var scene = await PlacementScene.StartAsync(new ClusterShape { Nodes = 4, Shards = 64 });
        await scene.StartLoadAsync();
        var shown = await scene.CtlAsync("maintenance", "n1", "--minutes", "5", "--watch");
        Assert.EndsWith("leads 0 shards.", shown.Trim());
        await scene.UntilNodesAsync(nodes => nodes[0] is { ShardsLed: 0, ReplicasHeld: 48, IsMetaLeader: false });
        Assert.Equal("n1 is not in maintenance.", (await scene.CtlAsync("maintenance", "n1", "--end")).Trim());
        await scene.UntilEvenAsync(4);
        await scene.Api.DrainAsync("n4");
        var drained = await scene.UntilNodesAsync(nodes => nodes[3].ReplicasHeld == 0);
        _figures.Write($"48 shards drained in {drained.TotalSeconds:0.0} s: {await scene.EndLoadAsync()}");
    }

    [Fact]
    public async Task A_node_that_restarts_far_behind_is_not_ready_and_no_other_can_stop_until_it_has_caught_up()
    {
        const int values = 30;
        await using var cluster = await LiveCluster.StartAsync(new ClusterShape { Shards = 2, CheckpointMb = 1 });
        using var api = new AdminApi(cluster.AdminPorts);
        // The node catches up from snapshots, and this limit makes that take seconds.
        await api.SetPolicyAsync("""{ "format": 1, "mode": "off", "limits": { "bytesPerSecondMax": 4000000 } }""");
        await cluster.StopAsync(2);
        await WriteAsync(cluster, values);
        string[] canStop = ["ctl", "can-stop", "n1", "--admin", $"http://127.0.0.1:{cluster.AdminPorts[0]}"];
        var (code, text, _) = await InProcessCommand.RunAsync(canStop);
        Assert.Equal(1, code);
        Assert.Contains("shard 1 would have 1 of 3 voters and needs 2: n3 is unreachable", text);
        cluster.Start(2);
        var refusals = await UntilReadyAsync(cluster, 2);
        Assert.Contains(refusals, reason => reason.Contains("have not caught up with their leaders"));
        Assert.Equal(0, (await InProcessCommand.RunAsync(canStop)).ExitCode);
    }

    [Fact]
    public async Task A_node_that_waits_for_the_others_at_bootstrap_logs_which_ones()
    {
        await using var cluster = await LiveCluster.BeginAsync(new ClusterShape());
        await Task.WhenAll(cluster.KillAsync(1), cluster.KillAsync(2));
        var awaited = $"no connection to 127.0.0.1:{cluster.PeerPorts[1]}, 127.0.0.1:{cluster.PeerPorts[2]}";
        await Waiting.UntilAsync(() => cluster.Errors().Contains(awaited), PlacementScene.Patience, cluster.Errors);
    }

    private static async Task WriteAsync(LiveCluster cluster, int megabytes)
    {
        await using var client = await ShardStoreClient.ConnectAsync(
            new ClientOptions { Endpoints = cluster.Endpoints });
        var (random, value) = (new Random(1), new byte[8 << 10]);
        for (var key = 0; key < megabytes * 128; key++)
        {
            random.NextBytes(value);
            await client.SetAsync($"key{key}", value);
        }
    }

    /// <summary>Returns the reasons that /readyz gave before.</summary>
    private static async Task<List<string>> UntilReadyAsync(LiveCluster cluster, int node)
    {
        using var http = new HttpClient();
        List<string> refusals = [];
        await Waiting.WatchAsync(
            async () =>
            {
                try
                {
                    using var answer = await http.GetAsync($"http://127.0.0.1:{cluster.AdminPorts[node]}/readyz");
                    refusals.Add(await answer.Content.ReadAsStringAsync());
                    return answer.StatusCode == HttpStatusCode.OK;
                }
                catch (HttpRequestException)
                {
                    return false;
                }
            },
            PlacementScene.Patience, () => $"{refusals.LastOrDefault()}{cluster.Errors()}");
        return refusals;
    }
}
