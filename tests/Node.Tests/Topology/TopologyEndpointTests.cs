using System.Net.Http.Json;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Node.Tests.Topology;

public sealed class TopologyEndpointTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new();
    private AdminBench _bench = null!;

    public async ValueTask InitializeAsync() => _bench = await AdminBench.StartAsync(_cluster.SourceOf(1));

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Fact]
    public async Task The_region_that_holds_the_majorities_is_named()
    {
        Place(("a", "eu"), ("b", "eu"), ("c", "eu"), ("d", "us"));
        const string summary = "The cluster survives the loss of any one node or zone. "
            + "Losing region eu would stop the metadata and 8 shards.";
        var topology = await _bench.GetAsync("/api/v1/topology", AdminJson.Default.TopologyView);
        Assert.Equal(["eu a", "eu b", "eu c", "us d"], topology.Zones.Select(zone => $"{zone.Region} {zone.Zone}"));
        Assert.Equal(new FatalLossView("region", "eu", true, 8), Assert.Single(topology.LossTolerance!.FatalLosses));
        Assert.Equal(summary, await SummaryAsync());
        Assert.Equal(summary, await AlertAsync("singleLoss"));
    }

    [Fact]
    public async Task A_node_that_is_down_counts_as_lost_already()
    {
        _cluster.Pass(61, heard: [1, 2, 3, 4]);
        Assert.Equal("The cluster survives the loss of any one node.", await SummaryAsync());
        Assert.Null(await AlertAsync("singleLoss"));
        _cluster.Pass(15, heard: [1, 2, 3]);
        Assert.StartsWith("Losing node n1 would stop the metadata and 4 shards. Losing node n2", await SummaryAsync());
    }

    [Fact]
    public async Task A_zone_name_in_two_regions_is_reported()
    {
        Place(("a", "eu"), ("a", null), ("b", "eu"), ("b", "us"));
        Assert.Equal(
            "n4 has the region us, but its zone b belongs to the region eu.", await AlertAsync("zoneInTwoRegions"));
    }

    [Fact]
    public async Task A_long_link_reaches_the_planner_and_calls_for_a_longer_election_timeout()
    {
        Place(("a", "eu"), ("a", null), ("b", "us"), ("b", "us"));
        _cluster.Links = [new("a", "b", 80_000, 5_000, default), new("b", "a", 0, 0, default)];
        _cluster.Decide();
        Assert.Equal(new ZoneLink("a", "b", 80_000, 5_000), Assert.Single(_cluster.Round!.Snapshot.Links));
        Assert.Equal(["eu", "eu", "us", "us"], _cluster.Round.Snapshot.Nodes.Select(node => node.Region));
        Assert.Null(await AlertAsync("electionTimeoutShort"));
        _cluster.Links = [new("a", "b", 143_000, 0, default)];
        Assert.Equal(
            "A round trip between the zones a and b takes 143 ms, so election-ms should be at least 1500, but it is "
                + "1000.",
            await AlertAsync("electionTimeoutShort"));
    }

    [Fact]
    public async Task A_node_without_a_zone_is_reported()
    {
        Place(("a", "eu"), ("b", "eu"), ("c", "eu"), ("default", null));
        Assert.StartsWith("Unlike other nodes, n4 has no zone or region.", await AlertAsync("zoneMismatch"));
    }

    [Theory]
    [InlineData("""{"replicaRegions":["eu","US"]}""", "no node is in the region 'US'; did you mean 'us'?")]
    [InlineData("""{"replicaRegions":["eu","usa"]}""", "did you mean 'us'? The region 'us' would lose all")]
    [InlineData("""{"replicaRegions":["eu","america"]}""", "'america'. The region 'us' would lose all")]
    [InlineData("""{"leaderZones":[["A"]]}""", "no node is in the zone 'A'; did you mean 'a'?")]
    [InlineData("""{"clientSubnets":[{"subnet":"10.0.0.0/8","zone":"B"}]}""", "did you mean 'b'?")]
    public async Task A_misspelled_name_in_the_policy_is_rejected(string topology, string reason)
    {
        Place(("a", "eu"), ("b", "eu"), ("c", "eu"), ("d", "us"));
        Assert.Contains(reason, (await _bench.RefusedAsync(HttpMethod.Put, "/api/v1/policy", Policy(topology))).Detail);
        Assert.Null(_cluster.State.Policy);
    }

    [Fact]
    public async Task A_region_without_nodes_is_accepted_with_a_warning()
    {
        Place(("a", "eu"), ("b", "eu"), ("c", "eu"), ("d", "us"));
        using var answer = await _bench.SendAsync(
            HttpMethod.Put, "/api/v1/policy", Policy("""{"replicaRegions":["eu","us","asia"]}"""));
        const string warning = "$.topology.replicaRegions: no node is in the region 'asia'.";
        var stored = await answer.Content.ReadFromJsonAsync(AdminJson.Default.PolicyView);
        Assert.Equal(warning, Assert.Single(stored!.Warnings!));
        Assert.EndsWith(warning, await AlertAsync("unknownZone"));
    }

    private static string Policy(string topology) =>
        $$"""{"version":0,"document":{"format":1,"topology":{{topology}} } }""";

    private void Place(params (string Zone, string? Region)[] places)
    {
        foreach (var (node, (zone, region)) in _cluster.State.Nodes.Values.ToArray().Zip(places))
            _cluster.Apply(new ReportNode(node with { Zone = zone, Region = region, Level = CommandLevel.Current }));
        _cluster.Pass(61, heard: [1, 2, 3, 4]);
    }

    private async Task<string?> SummaryAsync() =>
        (await _bench.GetAsync("/api/v1/cluster", AdminJson.Default.ClusterView)).LossTolerance?.Summary;

    private async Task<string?> AlertAsync(string kind) =>
        (await _bench.GetAsync("/api/v1/alerts", AdminJson.Default.IReadOnlyListAlertView))
            .SingleOrDefault(alert => alert.Kind == kind)?.Text;
}
