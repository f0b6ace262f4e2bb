using System.Net;
using Microsoft.Extensions.Logging;

namespace ShardStore.Cli.Tests;

public sealed class RedisServerTests
{
    private readonly Dictionary<string, string> _environment = new()
    {
        ["SHARDSTORE_DIR"] = "/data",
        ["SHARDSTORE_LISTEN"] = "0.0.0.0:7001",
        ["SHARDSTORE_ALLOW_REMOTE"] = "true",
        // Kubernetes sets this for a service named shardstore.
        ["SHARDSTORE_PORT"] = "tcp://10.0.0.1:6379",
    };

    [Fact]
    public async Task Without_options_it_runs_one_node_with_the_standalone_port()
    {
        var node = (await RunAsync("")).Hosts.Node!;
        Assert.Equal(("store", new IPEndPoint(IPAddress.Any, 6379)), (node.Id, node.StandaloneListen));
        Assert.Equal((null, false), (node.Access.Password, node.Access.ResetUsers));
        Assert.Empty(node.RedisServer!.IgnoredOptions);
    }

    [Fact]
    public async Task Outside_the_image_it_listens_only_on_loopback() => Assert.Equal(
        new IPEndPoint(IPAddress.Loopback, 6400),
        (await CliRun.OfAsync("redis-server", "--dir", "/data", "--port", "6400")).Hosts.Node!.StandaloneListen);

    [Theory]
    [InlineData("--requirepass|sesame|--save|60|1|--appendonly|yes", "sesame")]
    [InlineData("--requirepass sesame|--save 1 1 |--appendonly yes", "sesame")]
    [InlineData("--save||--appendonly|NO|--requirepass=a=b", "a=b")]
    [InlineData("--save \"\"|--appendonly no|--requirepass \"two words\"", "two words")]
    [InlineData("--save|60 1|--AppendOnly|yes|--requirepass|@file", "@file")]
    [InlineData("--save|60 1|--appendonly|yes|--requirepass|-h", "-h")]
    [InlineData("--save|60 1|--appendonly|yes|--requirepass|", null)]
    public async Task Options_are_accepted_in_the_forms_that_tools_use(string arguments, string? password)
    {
        var run = await RunAsync(arguments);
        Assert.True(run.ExitCode == 0, run.Errors);
        Assert.Equal(password, run.Hosts.Node!.Access.Password);
        Assert.Equal(["save", "appendonly"], run.Hosts.Node.RedisServer!.IgnoredOptions);
    }

    [Fact]
    public async Task Redis_options_and_the_variables_of_a_node_both_apply()
    {
        _environment["SHARDSTORE_ID"] = "n2";
        _environment["SHARDSTORE_REQUIREPASS"] = "sesame";
        _environment["SHARDSTORE_STANDALONE_LISTEN"] = "0.0.0.0:6380";
        var node = (await RunAsync("--maxmemory|100mb|--loglevel|warning")).Hosts.Node!;
        Assert.Equal(("n2", "sesame", 6380), (node.Id, node.Access.Password, node.StandaloneListen!.Port));
        Assert.Equal(("100mb", LogLevel.Warning), (node.Parameters["maxmemory"], node.LogLevel));
    }

    [Theory]
    [InlineData("--masterauth|sesame", "the option '--masterauth' is not supported; the accepted options are --port, ")]
    [InlineData("/etc/redis.conf", "'/etc/redis.conf' is not an option, and Redis configuration files are not")]
    [InlineData("--port|0", "--port '0' (from the command line): must be a whole number from 1 to 65535")]
    [InlineData("--port|7001", "--port '7001' (from the command line): must differ from the port of SHARDSTORE_LISTEN")]
    [InlineData("--save|60", "--save '60' (from the command line): must be pairs of whole numbers")]
    [InlineData("--appendonly|maybe", "--appendonly 'maybe' (from the command line): must be one of yes, no")]
    [InlineData("--daemonize|yes", "--daemonize 'yes' (from the command line): must be one of no")]
    [InlineData("--replicaof|a|1", "the option '--replicaof' is not supported")]
    [InlineData("--bind|127.0.0.1|192.0.2.1", "must be one IP address, loopback addresses, or a list")]
    [InlineData("--loglevel|loud", "--loglevel 'loud' (from the command line): must be one of debug")]
    [InlineData("--requirepass", "--requirepass <password> is missing its value")]
    [InlineData("--requirepass|--port|6400", "--requirepass <password> is missing its value")]
    public async Task Bad_input_is_named(string arguments, string text)
    {
        var run = await RunAsync(arguments);
        Assert.Equal((2, null), (run.ExitCode, run.Hosts.Node));
        Assert.Contains(text, run.Errors);
        Assert.DoesNotContain("sesame", run.Errors);
    }

    [Fact]
    public async Task The_usual_options_of_Compose_files_are_accepted_and_the_last_value_counts()
    {
        var run = await RunAsync("--save|900|1|--save|300|10|--maxmemory|1mb|--MaxMemory 2mb|--daemonize|no|--logfile|"
            + "|--tcp-keepalive|60|--lazyfree-lazy-expire yes|--dbfilename|a.rdb|--slowlog-log-slower-than|-1");

        Assert.True(run.ExitCode == 0, run.Errors);
        var node = run.Hosts.Node!;
        Assert.Equal(("2mb", "-1"), (node.Parameters["maxmemory"], node.Parameters["slowlog-log-slower-than"]));
        Assert.Equal(
            ["save", "daemonize", "logfile", "tcp-keepalive", "lazyfree-lazy-expire"],
            node.RedisServer!.IgnoredOptions);
    }

    [Theory]
    [InlineData("--bind|0.0.0.0|--protected-mode|no", "0.0.0.0", "0.0.0.0")]
    [InlineData("--bind|*|-::*", "0.0.0.0", "0.0.0.0")]
    [InlineData("--bind|::1|127.0.0.1", "127.0.0.1", "127.0.0.1")]
    [InlineData("--bind|192.0.2.1", "192.0.2.1", "127.0.0.1")]
    [InlineData("--protected-mode|yes", "127.0.0.1", "127.0.0.1")]
    [InlineData("--protected-mode|yes|--requirepass|sesame", "0.0.0.0", "0.0.0.0")]
    public async Task No_port_is_more_open_than_Redis_would_be(string arguments, string standalone, string cluster)
    {
        var node = (await RunAsync(arguments)).Hosts.Node!;
        Assert.Equal(($"{standalone}:6379", $"{cluster}:7001"), ($"{node.StandaloneListen}", $"{node.Listen}"));
    }

    [Theory]
    [InlineData("lost+found", "")]
    [InlineData("identity", "")]
    [InlineData("shards", "")]
    [InlineData(".gitkeep", "shardstore-data")]
    [InlineData("appendonly.aof", null)]
    public async Task A_node_gets_a_subdirectory_beside_other_files(string file, string? expected)
    {
        var folder = _environment["SHARDSTORE_DIR"] = Directory.CreateTempSubdirectory("shardstore-test-").FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, file), "");

        var run = await RunAsync("--appendonly|yes");

        Directory.Delete(folder, recursive: true);
        Assert.Equal(expected is null ? null : Path.Combine(folder, expected), run.Hosts.Node?.Dir);
        Assert.Equal(expected is null, run.Errors.Contains("contains append-only files"));
    }

    [Fact]
    public async Task A_password_cannot_be_given_twice()
    {
        _environment["SHARDSTORE_PASSWORD_FILE"] = "/run/secrets/password";
        Assert.Contains("cannot be combined with SHARDSTORE_PASSWORD_FILE", (await RunAsync("--requirepass|a")).Errors);
    }

    private Task<CliRun> RunAsync(string arguments) =>
        CliRun.OfAsync(_environment, ["redis-server", .. arguments.Length == 0 ? [] : arguments.Split('|')]);
}
