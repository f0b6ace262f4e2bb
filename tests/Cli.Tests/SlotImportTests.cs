using ShardStore.Cli.Tests.Evaluate;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Cli.Tests;

/// <summary>`ctl series import` with the history of another cluster, into eight shards of 2,048 slots.</summary>
public sealed class SlotImportTests : IAsyncLifetime
{
    private const string RangeQuery = "GET /api/v1/query_range";

    private readonly TestCluster _cluster = new();
    private readonly TraceFolder _folder = new();
    private AdminBench _bench = null!;
    private FakeAdmin _prometheus = null!;

    private long NowS => _cluster.WallMs / 60_000 * 60;

    public async ValueTask InitializeAsync() =>
        (_bench, _prometheus) = (await AdminBench.StartAsync(_cluster.SourceOf(1)), await FakeAdmin.StartAsync());

    public async ValueTask DisposeAsync()
    {
        await _bench.DisposeAsync();
        await _prometheus.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("slots 0-16383", "800", new[] { 100, 100, 100 })]
    [InlineData("slots 0-3071,slots 3072-16383", "300,130", new[] { 200, 110, 20 })]
    [InlineData("slot 2048,total", "500,1300", new[] { 100, 600, 100 })]
    public async Task Ranges_and_totals_are_divided_among_the_shards(string columns, string values, int[] firstShards)
    {
        var run = await ImportFileAsync(columns, values);
        Assert.Equal((0, ""), (run.ExitCode, run.Errors));
        Assert.Equal(firstShards, Enumerable.Range(1, 3).Select(shard => Last(SeriesKind.Shard, shard)));
    }

    [Fact]
    public async Task A_total_follows_the_present_requests_of_a_cluster_that_has_any()
    {
        _cluster.Pass(1, heard: [1, 2, 3, 4]);
        await ImportFileAsync("total", "368");
        Assert.Equal([11, 81], [Last(SeriesKind.Shard, 1), Last(SeriesKind.Shard, 8)]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Ranges_within_a_shard_are_kept_once_the_upgrade_is_finalized(bool isFinalized)
    {
        if (isFinalized)
            Assert.True(_cluster.Apply(new FinalizeUpgrade(CommandLevel.Current, [1, 2, 3, 4])).Ok);
        Assert.Equal(0, (await ImportFileAsync("slot 70,total", "500,500")).ExitCode);
        Assert.Equal(isFinalized ? [70] : [], _cluster.Loads.HotSlots());
        Assert.Equal(isFinalized ? 500 : 0, Last(SeriesKind.Slots, 1));
    }

    [Theory]
    [InlineData("slots 0-99,slots 99-16383", "slot 99 is in two ranges")]
    [InlineData("slots 0-99,slots 200-16383", "slots 100-199 are in no range")]
    [InlineData("slots 9-1,total", "'slots 9-1' is not a range")]
    [InlineData("slot 16384,total", "'slot 16384' is not a range")]
    [InlineData("total,Total", "'total' appears twice")]
    [InlineData("s1,total", "column 'total' is not a shard")]
    public async Task Invalid_columns_import_nothing(string columns, string expected)
    {
        Assert.Contains(expected, (await ImportFileAsync(columns, "1,2")).Errors);
        Assert.Empty(_cluster.Loads.Keys());
    }

    [Fact]
    public async Task A_value_of_Prometheus_belongs_to_the_step_that_ends_at_its_time()
    {
        _prometheus.Answer(RangeQuery, Matrix(
            $$"""{"metric":{"slots":"0-2047"},"values":[[{{NowS - 120}},"30"],[{{NowS - 60}},"NaN"],"""
                + $$"""[{{NowS}},"50"]]}""",
            $$"""{"metric":{},"values":[[{{NowS - 120}},"100"],[{{NowS}},"190"]]}"""));
        var run = await ImportAsync("--prometheus", _prometheus.Url);
        Assert.Equal((0, ""), (run.ExitCode, run.Errors));
        var series = _cluster.Loads.Series(new SeriesKey(SeriesKind.Shard, 2, LoadMetric.OpsPerSecond), 60);
        Assert.Equal(1000 * (NowS - 180), series.StartUnixMs);
        Assert.Equal([10, float.NaN, 20], series.Values.Select(ops => MathF.Round(ops)));
    }

    [Theory]
    [InlineData("", "has no values")]
    [InlineData("""{"metric":{"a":"1"},"values":[[NOW,"1"]]},{"metric":{},"values":[]}""", "several series")]
    [InlineData("""{"metric":{"slots":"all"},"values":[]}""", "the label slots is 'all'")]
    [InlineData("""{"metric":{},"values":[[NOW,"-1"]]}""", "-1 is not a valid load")]
    [InlineData("""{"metric":{},"value":[1,"1"]}""", "not the result of a range query")]
    [InlineData("<html>", "not JSON")]
    public async Task A_response_that_is_no_load_imports_nothing(string series, string expected)
    {
        _prometheus.Answer(RangeQuery, Matrix(series.Replace("NOW", $"{NowS}")));
        Assert.Contains(expected, (await ImportAsync("--prometheus", _prometheus.Url)).Errors);
        Assert.Empty(_cluster.Loads.Keys());
    }

    [Fact]
    public async Task An_error_of_Prometheus_is_reported_without_the_password()
    {
        _prometheus.Refuse(RangeQuery, 400, """{"status":"error","error":"parse error"}""");
        var run = await ImportAsync("--prometheus", _prometheus.Url.Replace("//", "//me:secret@"), "--query", "(");
        Assert.Contains($"Prometheus at {_prometheus.Url}: the query failed with status 400: parse error", run.Errors);
        Assert.DoesNotContain("secret", run.Errors);
    }

    private static string Matrix(params string[] series) =>
        $$$"""{"status":"success","data":{"resultType":"matrix","result":[{{{string.Join(',', series)}}}]}}""";

    private int Last(SeriesKind kind, int id) => (int)Math.Round(
        _cluster.Loads.Series(new SeriesKey(kind, id, LoadMetric.OpsPerSecond), 60).Values.LastOrDefault());

    private Task<CliRun> ImportFileAsync(string columns, string values) => ImportAsync(_folder
        .With("in.csv", $"timestamp,{columns}\n{NowS - 120},{values}\n{NowS - 60},{values}\n").At("in.csv"));

    private Task<CliRun> ImportAsync(params string[] args) => CliRun.OfAsync(
        new Dictionary<string, string> { ["SHARDSTORE_ADMIN"] = $"http://{_bench.Server.EndPoint}" },
        ["ctl", "series", "import", .. args]);
}
