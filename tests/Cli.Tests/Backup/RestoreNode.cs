using System.Net;
using ShardStore.Node;
using ShardStore.Node.Hosting;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cli.Tests.Backup;

/// <summary>A node in this process with one shard, which tests back up, empty and restore in turn.</summary>
public sealed class RestoreNode : IAsyncLifetime
{
    private readonly NodeFailures _failures = new();
    private readonly int[] _ports = [.. Ports.Free(2)];
    private NodeRuntime _node = null!;

    internal string Folder { get; } = Directory.CreateTempSubdirectory("shardstore-test-").FullName;

    internal string Admin => $"http://127.0.0.1:{_ports[1]}";

    internal string Endpoint => $"127.0.0.1:{_ports[0]}";

    public async ValueTask InitializeAsync()
    {
        var options = TestCluster.OptionsOf("n1", Directory.CreateDirectory(NewPath()).FullName) with
        {
            Listen = new IPEndPoint(IPAddress.Loopback, _ports[0]),
            Announce = new HostPort("127.0.0.1", _ports[0]),
            AdminListen = new IPEndPoint(IPAddress.Loopback, _ports[1]),
            AnnounceAdminPort = _ports[1],
            DiskReserveMb = 128,
            Shards = 1,
        };
        _node = await NodeRuntime.StartAsync(options, _failures.Environment);
        await Waiting.UntilAsync(() => _node.IsReady(), Waiting.EndTimeout, () => "the node is not ready");
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
        _failures.Dispose();
    }

    internal string NewPath() => Path.Combine(Folder, $"{Guid.NewGuid():N}");

    internal async Task<RespClient> ConnectToEmptyAsync()
    {
        var client = await RespClient.ConnectAsync(_ports[0]);
        Assert.Equal(["+OK"], client.Pipeline(
            "acl setuser default +@all", "config set maxmemory 0", "flushall", "function flush").Distinct());
        return client;
    }

    internal async Task<string> BackUpAsync(string? path = null)
    {
        var run = await CliRun.OfAsync("ctl", "--admin", Admin, "backup", "--to", path ??= NewPath());
        Assert.True(run.ExitCode == 0, run.Errors);
        return path;
    }

    /// <summary>Expects an error with the given text, or success if that is empty.</summary>
    internal Task<string> RestoreAsync(string error, string from, params string[] options) =>
        RunAsync(error, ["ctl", "--admin", Admin, "restore", "--from", from, "--temp", Folder, .. options]);

    internal Task<string> ImportAsync(string error, string from, params string[] options) =>
        RunAsync(error, ["import", "--admin", Admin, "--from", from, "--state", from + ".state", .. options]);

    internal static async Task<string> RunAsync(string error, params string[] words)
    {
        var run = await CliRun.OfAsync(words);
        Assert.True(run.ExitCode == (error == "" ? 0 : 1), $"exit code {run.ExitCode}: {run.Errors}{run.Output}");
        Assert.Contains(error, run.Errors);
        return run.Output;
    }
}

[CollectionDefinition(nameof(RestoreCollection))]
public sealed class RestoreCollection : ICollectionFixture<RestoreNode>;
