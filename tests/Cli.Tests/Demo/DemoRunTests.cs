using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using ShardStore.Cli.Tools.Demo;
using ShardStore.Node;
using ShardStore.Tests;

namespace ShardStore.Cli.Tests.Demo;

[Trait("Category", Categories.Slow)]
public class DemoRunTests
{
    private static readonly DemoOptions Options = new()
    {
        Nodes = 4,
        Replicas = 3,
        Shards = 8,
        Speed = 300,
        Seconds = 6,
        Port = 1,
        AdminPort = 1,
        Json = true,
    };

    /// <summary>Everything for real, only short: four nodes, a second a step. Who wins is not asked, since so short a
    /// run on a machine that runs other tests too shows nothing of it.</summary>
    [SoakFact]
    public async Task A_short_demo_asks_both_runs_the_same_and_reports_both()
    {
        var port = FreePorts();
        var output = new StringWriter();
        var options = Options with { Port = port, AdminPort = port + 200 };
        Assert.Equal(0, await new DemoHost(options, output, isTerminal: false).RunAsync(CancellationToken.None));
        using var report = JsonDocument.Parse(output.ToString());
        var root = report.RootElement;
        Assert.True(root.GetProperty("sameLoad").GetBoolean());
        Assert.Equal((4, 8, 3), (Number(root, "nodes"), Number(root, "shards"), Number(root, "hotNode")));
        Assert.Equal(6, root.GetProperty("hotShardDemand").GetArrayLength());
        Assert.NotEmpty(root.GetProperty("verdict").GetString()!);
        foreach (var balancer in new[] { "reactive", "predictive" })
        {
            var run = root.GetProperty(balancer);
            Assert.Equal(balancer, run.GetProperty("balancer").GetString());
            Assert.True(Number(run, "requests") > 500, $"{run.GetProperty("requests")} requests");
            Assert.True(run.GetProperty("capacityCores").GetDouble() > 0);
            Assert.Equal(4, run.GetProperty("cpuShareByNode").GetArrayLength());
            Assert.True(run.GetProperty("latency").GetProperty("count").GetInt64() > 0);
            Assert.NotEqual("none", run.GetProperty("forecaster").GetString());
        }
    }

    [Fact]
    public async Task Leaders_on_the_wrong_nodes_return_without_counting_as_moves()
    {
        var port = FreePorts();
        var options = Options with { Port = port, AdminPort = port + 200 };
        var script = DemoScript.Of(GeneratedTrace.Build(1), options);
        await using var cluster = await DemoCluster.StartAsync(script, options, capacityCores: 1, history: null);

        Assert.True(await cluster.TryFormAsync(script.LeaderOf, TimeSpan.FromSeconds(60), default));
        var followers = cluster.Nodes[0].Core.Routing.Map.Shards.ToDictionary(
            shard => shard.Id, shard => shard.Replicas.First(replica => replica.Node != shard.LeaderNode).Node);

        foreach (var leaderOf in new Func<int, int>[] { shard => followers[shard], script.LeaderOf })
        {
            Assert.True(await cluster.TryFormAsync(leaderOf, TimeSpan.FromSeconds(60), default));
            Assert.All(cluster.Nodes, node => Assert.Equal(
                Enumerable.Range(1, script.Shards).Where(shard => leaderOf(shard) == node.Identity.Number),
                node.Core.Routing.LedShards));
        }

        Assert.Empty((await cluster.ViewAsync(default)).Migrations);
    }

    [Fact]
    public async Task A_calibration_that_takes_too_long_stops_with_the_reason()
    {
        var port = FreePorts();
        var options = Options with { Port = port, AdminPort = port + 200 };
        var script = DemoScript.Of(GeneratedTrace.Build(1), options);
        var error = await Assert.ThrowsAsync<IOException>(
            () => DemoCalibration.MeasureAsync(script, options, TimeSpan.FromSeconds(1), default));
        Assert.Contains("too busy to calibrate the demo: two measurements cannot finish within 1 s", error.Message);
    }

    [Fact]
    public async Task A_trace_that_is_broken_or_missing_is_bad_usage_that_names_file_and_line()
    {
        var path = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(path, "timestamp,value\n0,1\n300,many\n600,text\n500,1\n1200,2\n");
            var error = await Assert.ThrowsAsync<UsageException>(
                () => new DemoHost(Options with { TracePath = path }, TextWriter.Null, false).RunAsync(default));
            Assert.Contains(Path.GetFileName(path), error.Message);
            Assert.Contains("line 3 column value is 'many'", error.Message);
            Assert.Contains("line 4 column value is 'text'", error.Message);
            // Times are looked at once all values are numbers.
            await File.WriteAllTextAsync(path, "timestamp,value\n0,1\n300,1\n1000,2\n");
            error = await Assert.ThrowsAsync<UsageException>(
                () => new DemoHost(Options with { TracePath = path }, TextWriter.Null, false).RunAsync(default));
            Assert.Contains("line 4 is 700 s after the previous line", error.Message);
        }
        finally
        {
            File.Delete(path);
        }
        var missing = await Assert.ThrowsAsync<UsageException>(
            () => new DemoHost(Options with { TracePath = "/no/such.csv" }, TextWriter.Null, false).RunAsync(default));
        Assert.Contains("--trace /no/such.csv: trace /no/such.csv does not exist", missing.Message);
    }

    [Fact]
    public async Task A_port_in_use_is_named_and_nothing_stays_behind()
    {
        var port = FreePorts();
        using var taken = new TcpListener(IPAddress.Loopback, port + 2);
        taken.Start();
        var before = Directory.GetDirectories(Path.GetTempPath(), "shardstore-demo-*").Length;
        var error = await Assert.ThrowsAsync<IOException>(() => new DemoHost(
            Options with { Port = port, AdminPort = port + 200 }, TextWriter.Null, false).RunAsync(default));
        Assert.Contains($"node n3: cannot listen on 127.0.0.1:{port + 2}", error.Message);
        Assert.Equal(before, Directory.GetDirectories(Path.GetTempPath(), "shardstore-demo-*").Length);
    }

    private static long Number(JsonElement element, string name) => element.GetProperty(name).GetInt64();

    /// <summary>A base with four free ports there, a hundred and two hundred above it, below those that the tests of
    /// clusters take.</summary>
    private static int FreePorts()
    {
        for (var tries = 0; tries < 100; tries++)
        {
            var port = Random.Shared.Next(10_000, 11_700);
            if (Enumerable.Range(0, 12).All(i => IsFree(port + (i % 4) + (i / 4 * 100))))
                return port;
        }
        throw new InvalidOperationException("no free ports found");
    }

    private static bool IsFree(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
