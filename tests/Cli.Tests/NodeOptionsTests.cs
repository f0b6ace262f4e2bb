using System.Net;
using ShardStore.Balancer;
using ShardStore.Cli.Settings;
using ShardStore.Node;

namespace ShardStore.Cli.Tests;

public sealed class NodeOptionsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("options").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Defaults_are_those_of_the_table()
    {
        var options = await NodeAsync([]);
        Assert.Equal(new IPEndPoint(IPAddress.Loopback, 7001), options.Listen);
        Assert.Equal(new HostPort("127.0.0.1", 7001), options.Announce);
        Assert.Equal(new HostPort("127.0.0.1", 7101), options.PeerAnnounce);
        Assert.Equal((null, 3, 300), (options.Shards, options.Replicas, options.ForecastStepSeconds));
        Assert.Equal(288, options.ForecastSeasonSteps);
        Assert.Equal(BalancerMode.Predictive, options.Balancer);
        Assert.InRange(options.CapacityCores, 0.05, Environment.ProcessorCount);
        Assert.True(options.MemoryMb >= 64);
        Assert.Empty(options.Join);
    }

    [Fact]
    public async Task Cores_without_an_event_loop_count_only_if_the_capacity_is_configured()
    {
        var limited = await NodeAsync([], "--event-loops", "1");
        Assert.InRange(limited.CapacityCores, 0.05, 1);
        Assert.Equal(1, limited.CapacityCoresMax);
        var configured = await NodeAsync([], "--event-loops", "1", "--capacity-cores", "3");
        Assert.Equal((3, null), (configured.CapacityCores, configured.CapacityCoresMax));
    }

    [Theory]
    [InlineData("join-existing", "event-loops", "initial-cluster-size")]
    [InlineData("enter", "loops", "founding-nodes")]
    public async Task Renamed_settings_work_under_both_names(string join, string loops, string size)
    {
        var file = Path.Combine(_folder, "aliases.json");
        await File.WriteAllTextAsync(file, $$"""{ "{{join}}": "10.0.0.1:8001", "{{loops}}": 3 }""");
        var variables = new Dictionary<string, string> { [Setting.VariableOf(loops)] = "4" };
        var fromFile = await NodeAsync([], "--config", file);
        Assert.Equal((new HostPort("10.0.0.1", 8001), 3), (fromFile.Enter, fromFile.Loops));
        Assert.Equal(4, (await NodeAsync(variables, "--config", file)).Loops);
        Assert.Equal(5, (await NodeAsync(variables, "--config", file, $"--{loops}", "5")).Loops);
        Assert.Equal(3, (await NodeAsync([], "--join", "file:/nodes", $"--{size}", "3")).FoundingNodes);
        Assert.Contains($"--{loops} '0'", (await CliRun.OfAsync("dev", $"--{loops}", "0")).Errors);
    }

    [Fact]
    public async Task A_season_is_a_day_of_steps_unless_it_is_given()
    {
        Assert.Equal(1440, (await NodeAsync([], "--forecast-step-seconds", "60")).ForecastSeasonSteps);
        var replay = await NodeAsync([], "--forecast-step-seconds", "2", "--forecast-season-steps", "288");
        Assert.Equal(288, replay.ForecastSeasonSteps);
    }

    [Theory]
    [InlineData(32, 24, 1, 6)]
    [InlineData(32, 64, 1, 12)]
    [InlineData(1536, 384, 24, 72)]
    [InlineData(65_536, 64, 64, 15)]
    [InlineData(65_536, 16_384, 64, 192)]
    public void The_memory_limits_the_default_loops_and_shards(long heapMb, int memoryMb, int loops, int shards)
    {
        Assert.Equal(loops, DefaultCounts.LoopsMax(heapMb << 20));
        Assert.Equal(shards, DefaultCounts.Shards(nodes: 3, loops, replicas: 3, memoryMb));
    }

    [Theory]
    [InlineData("0.2", 1)]
    [InlineData("2", 2)]
    [InlineData("2.1", 3)]
    [InlineData("500", 64)]
    public async Task There_are_as_many_loops_as_the_node_may_use_cores_unless_they_are_given(string cores, int loops)
    {
        loops = Math.Min(loops, DefaultCounts.LoopsMax(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes));
        Assert.Equal(loops, (await NodeAsync([], "--capacity-cores", cores)).Loops);
        Assert.Equal(5, (await NodeAsync([], "--capacity-cores", cores, "--loops", "5")).Loops);
        var dev = await CliRun.OfAsync("dev", "--capacity-cores", cores);
        Assert.Equal(loops, dev.Hosts.Dev!.Loops);
        Assert.Equal(7, (await CliRun.OfAsync("dev", "--loops", "7")).Hosts.Dev!.Loops);
    }

    [Fact]
    public async Task A_node_with_a_region_but_no_zone_uses_the_region_as_its_zone()
    {
        Assert.True(await NodeAsync([]) is { Zone: "default", Region: null });
        Assert.True(await NodeAsync([], "--region", "eu") is { Zone: "eu", Region: "eu" });
        Assert.True(await NodeAsync([], "--region", "eu", "--zone", "eu-a") is { Zone: "eu-a", Region: "eu" });
    }

    [Fact]
    public async Task The_command_line_wins_over_the_environment_and_that_over_the_file()
    {
        var config = Write("{ \"shards\": 8, \"replicas\": 5, \"zone\": \"z1\" }");
        var environment = new Dictionary<string, string>
        {
            ["SHARDSTORE_CONFIG"] = config,
            ["SHARDSTORE_SHARDS"] = "16",
            ["SHARDSTORE_REPLICAS"] = "1",
        };
        var options = await NodeAsync(environment, "--shards", "32");
        Assert.Equal((32, 1, "z1"), (options.Shards, options.Replicas, options.Zone));
    }

    [Fact]
    public async Task A_file_may_hold_comments_lists_and_numbers()
    {
        var config = Write("""
            {
              // founding members
              "join": ["10.0.0.1:7101", "[::1]:7102", "node-c:7103"],
              "capacity-cores": 1.5, "allow-remote": true, "listen": "0.0.0.0:6379", "announce-host": "db.example",
              "announce-port": 16379, /* mapped */
            }
            """);
        var options = await NodeAsync([], "--config", config);
        Assert.Equal(["10.0.0.1:7101", "[::1]:7102", "node-c:7103"], options.Join.Select(peer => peer.ToString()));
        Assert.Equal(1.5, options.CapacityCores);
        Assert.Equal(new HostPort("db.example", 16379), options.Announce);
    }

    [Fact]
    public async Task Who_enters_a_cluster_does_not_found_one()
    {
        var entering = await NodeAsync([], "--enter", "10.0.0.1:8001");
        Assert.Equal(new HostPort("10.0.0.1", 8001), entering.Enter);

        var run = await CliRun.OfAsync(
            "node", "--id", "n1", "--dir", _folder, "--enter", "10.0.0.1:8001", "--join", "127.0.0.1:7101");
        Assert.Equal(2, run.ExitCode);
        Assert.Contains("--enter '10.0.0.1:8001'", run.Errors);
        Assert.Contains("cannot be combined with --join", run.Errors);
    }

    [Fact]
    public async Task A_wildcard_address_announces_the_machines_name()
    {
        var options = await NodeAsync([], "--listen", "0.0.0.0:7001", "--allow-remote");
        Assert.Equal(new HostPort(Dns.GetHostName(), 7001), options.Announce);
    }

    [Theory]
    [InlineData("{ \"shrads\": 8 }", "'shrads' is not a known option; the options are acllog-max-len, admin-listen")]
    [InlineData("{ \"shards\": 8, \"shards\": 9 }", "'shards' is given twice")]
    [InlineData("{ \"shards\": {} }", "'shards' must be a string, a number, true, false or a list")]
    [InlineData("{ \"shards\": \n8", "line 2 is not valid JSON")]
    [InlineData("[]", "must be one JSON object")]
    public async Task A_bad_file_is_named_with_what_is_allowed(string text, string expected)
    {
        var config = Write(text);
        var run = await CliRun.OfAsync("node", "--id", "n1", "--dir", _folder, "--config", config);
        Assert.Equal(2, run.ExitCode);
        Assert.Contains($"--config '{config}': ", run.Errors);
        Assert.Contains(expected, run.Errors);
    }

    [Fact]
    public async Task A_bad_value_names_its_source()
    {
        var config = Write("{ \"shards\": 0 }");
        var fromFile = await CliRun.OfAsync("node", "--id", "n1", "--dir", "x", "--config", config);
        Assert.Contains($"--shards '0' (from {config}): must be a whole number from 1 to 4096", fromFile.Errors);
        var fromVariable = await CliRun.OfAsync(
            new Dictionary<string, string> { ["SHARDSTORE_ZONE"] = "a b" }, "node", "--id", "n1", "--dir", "x");
        Assert.Contains("--zone 'a b' (from SHARDSTORE_ZONE)", fromVariable.Errors);
    }

    [Fact]
    public async Task Dev_keeps_copies_within_its_nodes()
    {
        var run = await CliRun.OfAsync("dev", "--nodes", "1");
        Assert.Equal((1, 1, null), (run.Hosts.Dev!.Nodes, run.Hosts.Dev.Replicas, run.Hosts.Dev.Dir));
        var wide = await CliRun.OfAsync("dev", "--nodes", "5", "--processes");
        Assert.Equal((3, true), (wide.Hosts.Dev!.Replicas, wide.Hosts.Dev.Processes));
    }

    private async Task<NodeOptions> NodeAsync(Dictionary<string, string> environment, params string[] args)
    {
        var run = await CliRun.OfAsync(environment, ["node", "--id", "n1", "--dir", _folder, .. args]);
        Assert.True(run.ExitCode == 0, run.Errors);
        return run.Hosts.Node!;
    }

    private string Write(string text)
    {
        var path = Path.Combine(_folder, "node.json");
        File.WriteAllText(path, text);
        return path;
    }
}
