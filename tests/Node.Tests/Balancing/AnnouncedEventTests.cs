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
    [InlineData(40, 44)]
    public async Task Views_end_with_the_forecast_or_with_the_last_event(int inMinutes, int shownMinutes)
    {
        Announce(WholeCluster, inMinutes, factor: 2);
        await using var bench = await AdminBench.StartAsync(_cluster.SourceOf(1));
        var node = await bench.GetAsync("/api/v1/forecasts/nodes/n1", AdminJson.Default.NodeForecastView);
        Assert.Equal(60 * shownMinutes, node.Median.Count * node.StepSeconds);
        var cluster = await bench.GetAsync("/api/v1/cluster", AdminJson.Default.ClusterView);
        Assert.Contains($"chance within {shownMinutes} min", cluster.Outlook!.Sentence);
    }

    private string Profile(string scope, int inMinutes, int factor) => $$"""
        { {{scope}}, "events": [{ "name": "sale", "minutes": 5, "factor": {{factor}},
          "start": "{{DateTimeOffset.FromUnixTimeMilliseconds(_cluster.WallMs).AddMinutes(inMinutes):s}}Z" }] }
        """;

    private long Announce(string scope, int inMinutes, int factor, string fields = "")
    {
        var startMs = _cluster.WallMs + (inMinutes * 60_000);
        var json = $$"""{ "format": 1, {{fields}} "profiles": [{{Profile(scope, inMinutes, factor)}}] }""";
        Assert.True(_cluster.Apply(new SetPolicy(json)).Ok);
        Serve(seconds: 30);
        return startMs;
    }

    private void Serve(int seconds)
    {
        for (var second = 0; second < seconds; second++)
            _cluster.PassSecond(_ => 200, coresPerOp: 0.001f);
        _cluster.Decide();
    }
}
