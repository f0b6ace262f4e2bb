using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Tests.Admin;

/// <summary>The query parameters that keep the responses of a large cluster small.</summary>
public sealed class ResponseFilterTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new();
    private AdminBench _bench = null!;

    public async ValueTask InitializeAsync()
    {
        _cluster.Pass(180, cpuShare: 0.25f, 1, 2, 3, 4);
        _cluster.Pass(30, cpuShare: 0.5f, 1, 2, 3, 4);
        _cluster.Decide();
        _bench = await AdminBench.StartAsync(_cluster.SourceOf(1));
    }

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Fact]
    public async Task Only_the_requested_shards_and_parts_are_returned()
    {
        var json = AdminJson.Default;
        var shards = await _bench.GetAsync("/api/v1/shards?shards=3,7,99", json.IReadOnlyListShardView);
        var forecasts = await _bench.GetAsync("/api/v1/forecasts?shards=2", json.IReadOnlyListForecastView);
        var busiest = await _bench.GetAsync("/api/v1/series?last=60&top=2", json.IReadOnlyListSeriesView);
        var node = await _bench.GetAsync("/api/v1/forecasts/nodes/n1?parts=1", json.NodeForecastView);

        Assert.Equal([3, 7], shards.Select(shard => shard.Id));
        Assert.Equal(2, Assert.Single(forecasts).Shard);
        Assert.Equal([8, 7], busiest.Select(series => series.Id));
        Assert.Single(node.Parts);
    }

    [Fact]
    public async Task A_time_range_can_end_in_the_past()
    {
        var series = await _bench.GetAsync(
            "/api/v1/series?kind=node&id=1&last=20&ago=60", AdminJson.Default.IReadOnlyListSeriesView);

        Assert.Equal(Enumerable.Repeat(0.25, 20), Assert.Single(series).Values.Select(v => Math.Round(v ?? 0, 2)));
    }

    [Theory]
    [InlineData("shards?shards=3,x", "'3,x'")]
    [InlineData("series?ago=5", "unless last is given")]
    [InlineData("series?top=0", "from 1 to 16384")]
    [InlineData("forecasts/nodes/n1?parts=-1", "'-1'")]
    public async Task A_bad_filter_is_rejected(string path, string detail)
    {
        var problem = await _bench.RefusedAsync(HttpMethod.Get, $"/api/v1/{path}");

        Assert.Equal(400, problem.Status);
        Assert.Contains(detail, problem.Detail);
    }
}
