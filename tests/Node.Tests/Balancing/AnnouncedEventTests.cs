using System.Text.Json.Serialization.Metadata;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Node.Tests.Balancing;

/// <summary>A new cluster whose nodes each lead two shards and use a fifth of their CPU.</summary>
public sealed class AnnouncedEventTests
{
    private const string WholeCluster = "\"cluster\": true";

    private readonly TestCluster _cluster = new();

    [Fact]
    public void A_profile_of_the_cluster_applies_to_every_shard()
    {
        var startMs = Announce(WholeCluster, inMinutes: 10, factor: 6);
        Assert.All(_cluster.Round!.Decision.Outlooks, outlook =>
            Assert.InRange(outlook.BreachMsP50!.Value, startMs - 1, startMs + 1));
    }

    [Fact]
    public void A_profile_of_the_cluster_must_not_overlap_with_that_of_a_shard()
    {
        var json = $$"""
            { "format": 1, "profiles": [{{Profile(WholeCluster, 10, 2)}}, {{Profile("\"tag\": \"shop\"", 12, 2)}}] }
            """;
        Assert.Equal("$.profiles[1].events[0]", Assert.Throws<PolicyException>(() => PolicyDocument.Parse(json)).Path);
    }

    [Fact]
    public void A_profile_of_the_cluster_waits_for_the_upgrade()
    {
        var json = $$"""{ "format": 1, "profiles": [{{Profile(WholeCluster, 10, 2)}}] }""";
        Assert.Equal(json, ProfileShards.ForLevel(CommandLevel.Release16, json));
        Assert.Throws<PolicyException>(() => ProfileShards.ForLevel(CommandLevel.Release15, json));
        Assert.DoesNotContain(
            "cluster", ProfileShards.ForLevel(CommandLevel.Release15, json.Replace("true", "false, \"tag\": \"a\"")));
    }

    [Theory]
    [InlineData(100, 30)]
    [InlineData(40, 48)]
    public async Task Views_end_with_the_forecast_or_with_the_last_event(int inMinutes, int shownMinutes)
    {
        Announce(WholeCluster, inMinutes, factor: 2);
        await using var bench = await AdminBench.StartAsync(_cluster.SourceOf(1));
        var node = await bench.GetAsync("/api/v1/forecasts/nodes/n1", AdminJson.Default.NodeForecastView);
        Assert.Equal(60 * shownMinutes, node.Median.Count * node.StepSeconds);
        var cluster = await bench.GetAsync("/api/v1/cluster", AdminJson.Default.ClusterView);
        Assert.Contains($"chance within {shownMinutes} min", cluster.Outlook!.Sentence);
    }

    [Theory]
    [InlineData(WholeCluster, 10, 2, "ready")]
    [InlineData(WholeCluster, 10, 6, "notReady")]
    [InlineData("\"shards\": [1, 5]", 10, 5, "preparing")]
    [InlineData(WholeCluster, 600, 2, "ready")]
    [InlineData(WholeCluster, 600, 6, "notReady")]
    [InlineData("\"shards\": [1, 5]", 600, 5, "preparing")]
    public async Task The_cluster_says_whether_it_is_ready(string scope, int inMinutes, int factor, string state)
    {
        Announce(scope, inMinutes, factor);
        var sale = Assert.Single((await GetAsync("gains", AdminJson.Default.GainsView)).Events);
        Assert.True(sale.State == state, $"{sale}");
        var outlook = (await GetAsync("cluster", AdminJson.Default.ClusterView)).Outlook!;
        Assert.Equal(inMinutes < 60 && state != "ready", outlook.Sentence.Contains("announced event \"sale\""));
    }

    [Theory]
    [InlineData(200, "absent")]
    [InlineData(400, "ended")]
    public async Task An_event_that_has_ended_is_compared_with_the_load_before_it(int ops, string state)
    {
        Announce(WholeCluster, inMinutes: 3, factor: 2);
        Serve(seconds: 150);
        Serve(seconds: 310, ops);
        Assert.Equal(state, Assert.Single((await GetAsync("gains", AdminJson.Default.GainsView)).Events).State);
    }

    [Fact]
    public async Task The_heat_map_shows_the_event_on_its_slots_and_at_its_time()
    {
        var startMs = Announce("\"shards\": [1]", inMinutes: 10, factor: 3);
        var map = await GetAsync("slots?last=60", AdminJson.Default.SlotLoadView);
        Assert.Equal(1600, map.Ranges.Sum(range => range.Values[^10]!.Value), tolerance: 2);
        var step = (int)((startMs - map.ForecastStartUnixMs) / 1000.0 / map.ForecastStepSeconds);
        var (hot, other) = (map.Ranges[0].Forecast, map.Ranges[^1].Forecast);
        Assert.Equal([50, 150, 50, 50], [hot[step - 2], hot[step + 1], hot[^1], other[step + 1]]);
    }

    private async Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type)
    {
        await using var bench = await AdminBench.StartAsync(_cluster.SourceOf(1));
        return await bench.GetAsync($"/api/v1/{path}", type);
    }

    private string Profile(string scope, int inMinutes, int factor) => $$"""
        { {{scope}}, "events": [{ "name": "sale", "minutes": 5, "factor": {{factor}},
          "start": "{{DateTimeOffset.FromUnixTimeMilliseconds(_cluster.WallMs).AddMinutes(inMinutes):s}}Z" }] }
        """;

    private long Announce(string scope, int inMinutes, int factor)
    {
        var startMs = _cluster.WallMs + (inMinutes * 60_000);
        var json = $$"""{ "format": 1, "profiles": [{{Profile(scope, inMinutes, factor)}}] }""";
        Assert.True(_cluster.Apply(new SetPolicy(json)).Ok);
        Serve(seconds: 30);
        return startMs;
    }

    private void Serve(int seconds, int ops = 200)
    {
        for (var second = 0; second < seconds; second++)
            _cluster.PassSecond(_ => ops, coresPerOp: 0.001f);
        _cluster.Decide();
    }
}
