using ShardStore.Cli.Tests;
using ShardStore.Node.Hosting;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cli.Tests;

/// <summary>A whole node: disk, log, consensus, controller, and `ctl` against its admin port.</summary>
public sealed class RunningNodeTests : IAsyncLifetime
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private readonly NodeFailures _failures = new();
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("shardstore-admin-");
    private readonly DateTimeOffset _beforeStart = DateTimeOffset.UtcNow;
    private NodeRuntime _node = null!;
    private AdminBench _bench = null!;

    public async ValueTask InitializeAsync() => await StartAsync();

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _directory.Delete(recursive: true);
        _failures.Dispose();
    }

    [Fact]
    public async Task A_real_node_answers_every_view_and_takes_a_policy()
    {
        var cluster = await _bench.GetAsync("/api/v1/cluster", AdminJson.Default.ClusterView);
        Assert.Equal(("ok", "n1", 4, 1), (cluster.State, cluster.MetaLeader, cluster.ShardCount, cluster.NodesUp));
        Assert.Equal("ok\n", (await _bench.TextAsync("/healthz")).Text);
        var (_, metrics) = await _bench.TextAsync("/metrics");
        Assert.Contains("""shardstore_groups{role="leader"} 5""", metrics);
        Assert.Contains("""shardstore_node_up{node="n1"} 1""", metrics);
        Assert.Contains("shardstore_shard_reads_total{shard=\"4\"} 0", metrics);

        var url = $"http://{_bench.Server.EndPoint}";
        var status = await CliRun.OfAsync("ctl", "--admin", url, "status");
        Assert.True(status.ExitCode == 0, status.Errors);
        Assert.Contains("1 of 1 up", status.Output);
        var file = Path.Combine(_directory.FullName, "policy.json");
        await File.WriteAllTextAsync(file, """{"format":1,"mode":"off"}""");
        var set = await CliRun.OfAsync("ctl", "--admin", url, "policy", "set", file);
        Assert.True(set.ExitCode == 0, set.Errors);
        Assert.Contains("version 1", set.Output);
        var move = await CliRun.OfAsync("ctl", "--admin", url, "migrate", "1", "--from", "n1", "--to", "n2");
        Assert.Equal(1, move.ExitCode);
        Assert.Contains("nodes are n1", move.Errors);
        await UntilAsync(async () =>
            (await _bench.SendAsync(HttpMethod.Get, "/api/v1/recommendations")).IsSuccessStatusCode);
    }

    [Fact]
    public async Task An_imported_history_is_forecast_from_and_outlives_a_restart()
    {
        // An import skips a minute that the node has measured itself.
        var now = _beforeStart.ToUnixTimeSeconds() / 60 * 60;
        var rows = Enumerable.Range(1, 200).Select(back => $"{now - (60 * back)},{back},2,3,{back % 7}").Reverse();
        var file = Path.Combine(_directory.FullName, "load.csv");
        await File.WriteAllTextAsync(file, "timestamp,s1,s2,s3,s4\n" + string.Join('\n', rows));
        var import = await SeriesAsync("import", file);
        Assert.True(import.ExitCode == 0, import.Errors);
        Assert.StartsWith("imported 800 values; ", import.Output);
        await UntilAsync(async () => (await _bench.TextAsync("/api/v1/forecasts/1")).Status == 200);
        string[] before = [];
        await UntilAsync(async () => (before = Points(await SeriesAsync("export"))).Length == 200);
        await StopAsync();
        await StartAsync();
        Assert.Equal(before, Points(await SeriesAsync("export")));

        // A minute that has ended meanwhile is one more.
        string[] Points(CliRun export) =>
            [.. export.Output.Split('\n').Where(line => line.Length > 0 && char.IsAsciiDigit(line[0])).Take(200)];
    }

    [Fact]
    public async Task A_shard_is_split_and_merged_again_and_errors_name_its_successors()
    {
        var split = await CtlAsync("split", "2", "--at", "6000,5000", "--watch");
        Assert.True(split.ExitCode == 0, split.Errors + split.Output);
        Assert.Matches(@"Done +2 \(4096-8191\) +5 \(4096-4999\), 6 \(5000-5999\), 7 \(6000-8191\)", split.Output);
        var merge = await CtlAsync("merge", "6", "5", "--watch");
        Assert.True(merge.ExitCode == 0, merge.Errors + merge.Output);
        Assert.Matches(@"Done .* 8 \(4096-5999\)", merge.Output);
        Assert.Matches(@"1 +split +Done.*\n *2 +merge +Done", (await CtlAsync("reshards")).Output);

        Assert.Contains("its slots are now in shards 7, 8", (await CtlAsync("migrate", "2", "--to", "n1")).Errors);
        Assert.Contains("shards are 1, 3, 4, 7, 8", (await CtlAsync("split", "65535")).Errors);
        var late = await CtlAsync("reshards", "--cancel", "1");
        Assert.Equal(1, late.ExitCode);
        Assert.Contains("the split of shard 2 is in stage Done", late.Errors);
        var usage = await CtlAsync("split", "1", "--at", "5,x");
        Assert.Equal(2, usage.ExitCode);
        Assert.Contains("must be 1 to 3 comma-separated slots from 1 to 16383", usage.Errors);
    }

    private Task<CliRun> CtlAsync(params string[] args) =>
        CliRun.OfAsync(["ctl", "--admin", $"http://{_bench.Server.EndPoint}", .. args]).WaitAsync(Deadline);

    private Task<CliRun> SeriesAsync(params string[] args) =>
        CliRun.OfAsync(["ctl", "--admin", $"http://{_bench.Server.EndPoint}", "series", .. args]);

    private async Task StartAsync()
    {
        var options = TestCluster.OptionsOf("n1", Path.Combine(_directory.FullName, "n1"));
        Directory.CreateDirectory(options.Dir);
        _node = await NodeRuntime.StartAsync(options, _failures.Environment);
        _bench = AdminBench.Of(_node.Admin!);
        await UntilAsync(async () => (await _bench.TextAsync("/readyz")).Status == 200);
    }

    private async Task StopAsync()
    {
        await _bench.DisposeAsync();
        await _node.DisposeAsync();
    }

    private static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var deadline = new CancellationTokenSource(Deadline);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!await holds())
        {
            try
            {
                await pace.WaitForNextTickAsync(deadline.Token);
            }
            catch (OperationCanceledException)
            {
                Assert.Fail("the node did not get there in time");
            }
        }
    }
}
