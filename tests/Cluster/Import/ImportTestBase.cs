using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Import;

/// <summary>
/// Runs imports into a cluster. Imported multi-key commands prevent splits between their keys, so a class that splits
/// shards needs a cluster of its own.
/// </summary>
public abstract class ImportTestBase(StandaloneNodes nodes) : IAsyncLifetime
{
    private protected const string Library =
        "\"#!lua name=imported\\nredis.register_function('one', function() return 1 end)\"";

    private protected StandaloneNodes Nodes => nodes;
    private protected string Folder { get; } = Directory.CreateTempSubdirectory("shardstore-test-").FullName;
    private protected string Admin => $"http://127.0.0.1:{nodes.Cluster.AdminPorts[0]}";

    public async ValueTask InitializeAsync()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        Assert.Equal("+OK", client.Call("function flush"));
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(Folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    private protected Task<RedisProcess> StartRedisAsync(params string[] options) => RedisProcess.StartAsync(
    [
        "--dir", Folder, "--repl-diskless-sync-delay", "0", "--repl-backlog-size", "64mb", "--enable-debug-command",
        "yes", .. options,
    ]);

    private protected string[] Arguments(string from, params string[] options) =>
        ["import", "--admin", Admin, "--state", Path.Combine(Folder, "state"), "--from", from, .. options];

    private protected Task<ToolResult> ImportAsync(string from, params string[] options) =>
        InProcessCommand.RunAsync(Arguments(from, options));
}

[CollectionDefinition(nameof(ImportCollection))]
public sealed class ImportCollection : ICollectionFixture<StandaloneNodes>;
