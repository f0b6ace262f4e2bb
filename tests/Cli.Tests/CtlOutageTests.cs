using ShardStore.Node.Tests.Admin;

namespace ShardStore.Cli.Tests;

/// <summary>What ctl prints when nodes have stopped reporting to a real admin server.</summary>
public sealed class CtlOutageTests : IAsyncLifetime
{
    private readonly TestCluster _cluster = new();
    private AdminBench _bench = null!;

    public async ValueTask InitializeAsync() => _bench = await AdminBench.StartAsync(_cluster.SourceOf(1));

    public async ValueTask DisposeAsync() => await _bench.DisposeAsync();

    [Fact]
    public async Task Status_starts_with_the_worst_problem_and_says_what_to_do()
    {
        Assert.Equal("The cluster is healthy.", (await LinesAsync("status"))[0]);
        _cluster.Pass(30, heard: [1]);
        _cluster.Decide();

        var lines = await LinesAsync("status");

        Assert.Equal("ERROR: 8 of 8 shards cannot serve requests, because n2, n3 and n4 are down.", lines[0]);
        Assert.Single(lines, line => line.StartsWith("What to do: Start the nodes", StringComparison.Ordinal));
        Assert.Contains($"Runbook: http://{_bench.Server.EndPoint}/runbook/shardWithoutMajority", lines);
        Assert.DoesNotContain(lines, line => line.Contains("short of"));
    }

    [Fact]
    public async Task The_last_metrics_of_a_dead_node_and_its_shards_are_not_shown()
    {
        _cluster.Decide();
        _cluster.Pass(30, heard: [1, 2, 3]);

        var (nodes, shards) = (await LinesAsync("nodes"), await LinesAsync("shards"));

        Assert.Contains("25 %", nodes[3]);
        Assert.Matches("^n4 +down .* 2( +-){10} +6 +30 s", nodes[4]);
        Assert.Contains("300 /s", shards[3]);
        Assert.Matches(" none .*( +-){8}$", shards[4]);
        Assert.StartsWith("n4 has not reported its load for 30 s", Assert.Single(await LinesAsync("forecast", "n4")));
        Assert.DoesNotContain(await LinesAsync("costs"), line => line.Contains("n4"));
    }

    [Fact]
    public async Task A_young_forecast_is_described_in_ordinary_words()
    {
        _cluster.Pass(180, heard: [1, 2, 3, 4]);
        _cluster.Decide();

        Assert.Matches("^shard 1, requests/s, .*, not enough history", (await LinesAsync("forecast", "1"))[0]);
    }

    [Fact]
    public async Task Help_explains_the_columns() => Assert.Contains(
        await LinesAsync("help", "nodes"), line => line.StartsWith("  fsync p99  ", StringComparison.Ordinal));

    private async Task<string[]> LinesAsync(params string[] args) =>
        (await CliRun.OfAsync(["ctl", .. args, "--admin", $"{_bench.Server.EndPoint}"])).Output
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
