using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Tests.Admin;

public sealed class PlacementEndpointTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new();
    private TestSource _source = null!;
    private AdminBench _bench = null!;

    public async ValueTask InitializeAsync() => _bench = await AdminBench.StartAsync(_source = _cluster.SourceOf(1));

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Theory]
    [InlineData("PUT", "replicas", """{"count":8}""", "count 8: must be a whole number from 1 to 7")]
    [InlineData("PUT", "replicas", "{}", "count 0: must be a whole number from 1 to 7")]
    [InlineData("POST", "nodes/n2/maintenance", """{"minutes":0}""", "minutes 0: must be a whole number from 1 to")]
    public async Task A_bad_value_is_named_with_what_is_allowed(string method, string path, string body, string text) =>
        Assert.StartsWith(text, (await _bench.RefusedAsync(new HttpMethod(method), $"/api/v1/{path}", body)).Detail);

    [Fact]
    public async Task A_raised_replica_count_shows_as_missing_replicas_and_the_initial_one_does_not_replace_it()
    {
        using var answer = await _bench.SendAsync(HttpMethod.Put, "/api/v1/replicas", """{"count":5}""");
        Assert.False(_cluster.Apply(new SetReplicaCount(3) { IsInitial = true }).Ok);
        var view = await _bench.GetAsync("/api/v1/replicas", AdminJson.Default.ReplicaCountView);
        Assert.Equal((5, 4, 8, 0), (view.Count, view.EffectiveCount, view.ShardsBelow, view.ShardsAbove));
        Assert.Equal(
            "Too few live replicas of 8 shards (1, 2, 3, 4, 5 and others); shard 1 has 3 of 4. "
                + "Replicas are being added.",
            (await AlertAsync("underReplicated"))?.Text);
        Assert.Contains("shardstore_shards_under_replicated 8\n", (await _bench.TextAsync("/metrics")).Text);
    }

    [Fact]
    public void Replicas_are_added_and_removed_only_towards_the_replica_count()
    {
        var (add, remove) = (
            new StartMigration(MoveKind.AddReplica, 1, 1, 4, "", 0),
            new StartMigration(MoveKind.RemoveReplica, 2, 3, 2, "", 0));
        Assert.Equal("shard 1 has 3 replicas, and the replica count is 3", _cluster.Apply(add).Error);
        Assert.Equal("shard 2 has 3 replicas, and the replica count is 3", _cluster.Apply(remove).Error);
    }

    [Fact]
    public async Task Maintenance_survives_a_restart_of_the_node_and_ends_by_itself()
    {
        using var answer = await _bench.SendAsync(HttpMethod.Post, "/api/v1/nodes/n2/maintenance", """{"minutes":2}""");
        _cluster.Apply(new ReportNode(_cluster.State.Nodes[2] with { MaintenanceUntilMs = 0 }));
        Assert.Equal(_cluster.WallMs + 120_000, await MaintenanceEndAsync());
        _cluster.WallMs += 120_000;
        Assert.Null(await MaintenanceEndAsync());

        async Task<long?> MaintenanceEndAsync() =>
            (await _bench.GetAsync("/api/v1/nodes/n2", AdminJson.Default.NodeView)).MaintenanceUntilUnixMs;
    }

    [Fact]
    public async Task With_the_balancer_off_alerts_name_crowded_zones_and_lasting_unevenness()
    {
        _cluster.Apply(new SetPolicy("""{ "format": 1, "mode": "off" }"""));
        foreach (var node in _cluster.State.Nodes.Values.ToArray())
            _cluster.Apply(new ReportNode(node with { Zone = $"z{Math.Max(2, node.Number)}" }));
        _cluster.Apply(new ReportLeaders([.. _cluster.State.Shards.Values
            .Where(shard => shard.Replicas.Any(replica => replica.Node == 1))
            .Select(shard => new LeaderReport(shard.Id, 1, 9))]));
        Assert.Equal(
            "One zone holds more replicas than necessary of 4 shards (1, 4, 5, 8). No move starts automatically, "
                + "because the policy's mode is off.",
            (await AlertAsync("zoneViolation"))?.Text);
        Assert.Null(await AlertAsync("unevenPlacement"));
        _cluster.Pass(61, heard: [1, 2, 3, 4]);
        Assert.Equal(
            "The cluster survives the loss of any one node. Losing zone z2 would stop the metadata and 4 shards.",
            (await AlertAsync("singleLoss"))?.Text);
        Assert.StartsWith("The placement is uneven: n1 leads 6 shards", (await AlertAsync("unevenPlacement"))?.Text);
    }

    [Fact]
    public async Task A_drain_that_would_empty_a_zone_says_so()
    {
        foreach (var node in _cluster.State.Nodes.Values.ToArray())
            _cluster.Apply(new ReportNode(node with { Zone = $"z{Math.Max(2, node.Number)}" }));
        _cluster.Apply(new SetDraining(4, Draining: true));
        var view = await _bench.GetAsync("/api/v1/nodes/n4", AdminJson.Default.NodeView);
        Assert.StartsWith("4 shards would be spread over fewer zones. Add a node in the zone z4", view.DrainProblem);
    }

    [Theory]
    [InlineData(100, false, null)]
    [InlineData(99, false, "n3 is catching up")]
    [InlineData(100, true, "n3 is unreachable")]
    public async Task A_node_can_stop_only_if_the_other_replicas_are_current(ulong match, bool isSilent, string? fault)
    {
        var link = new PeerLink(true, 100, 0, 0);
        _source.Figures = _source.Figures with { Links = [new(2, link), new(3, link), new(4, link)] };
        PeerStatus[] peers = [new(2, 100, true), new(3, match, true) { IsSilent = isSilent }];
        _source.Status = new ShardStatus(1, 1, 100, 105, [1, 2, 3], [], [], [.. peers], 0, 0, 0, 0);
        var view = await _bench.GetAsync("/api/v1/nodes/n2/can-stop", AdminJson.Default.CanStopView);
        Assert.Equal((fault is null, fault is null ? 0 : 6), (view.CanStop, view.ShardsAtRisk));
        Assert.All(view.Reasons, reason => Assert.EndsWith($"would have 1 of 3 voters and needs 2: {fault}", reason));
    }

    [Fact]
    public void Elections_after_a_failure_are_one_event_and_a_transfer_is_none()
    {
        var watch = new ElectionWatch();
        Assert.Null(watch.Look(_cluster.State, _cluster.WallMs));
        _cluster.Apply(new StartMigration(MoveKind.LeaderTransfer, 3, 3, 4, "", 0));
        _cluster.Apply(new ReportLeaders([new(1, 2, 4), new(5, 3, 4), new(4, 2, 4), new(3, 4, 4)]));
        Assert.Null(watch.Look(_cluster.State, _cluster.WallMs));
        Assert.Equal(
            "3 shards elected a new leader; they were led by n1 (2), n4 (1) and are now led by n2 (2), n3 (1)",
            EventText.Of(watch.Look(_cluster.State, _cluster.WallMs + 2_000)!, _cluster.ViewOf(1).Names()));
        Assert.Null(watch.Look(_cluster.State, _cluster.WallMs + 4_000));
    }

    private async Task<AlertView?> AlertAsync(string kind) =>
        (await _bench.GetAsync("/api/v1/alerts", AdminJson.Default.IReadOnlyListAlertView))
            .SingleOrDefault(alert => alert.Kind == kind);
}
