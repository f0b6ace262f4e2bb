using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Cluster.Tests.Support;
using ShardStore.Node.Tests.Commands;

namespace ShardStore.Cluster.Tests.Import;

/// <summary>Runs imports into a cluster of the test class's own. The cluster is not shared with other classes, because
/// imported multi-key commands prevent splits between their keys.</summary>
public abstract class ImportTestBase(StandaloneNodes nodes) : IClassFixture<StandaloneNodes>, IDisposable
{
    private protected const string Library =
        "\"#!lua name=imported\\nredis.register_function('one', function() return 1 end)\"";

    private protected StandaloneNodes Nodes => nodes;
    private protected string Folder { get; } = Directory.CreateTempSubdirectory("shardstore-test-").FullName;
    private protected string Admin => $"http://127.0.0.1:{nodes.Cluster.AdminPorts[0]}";

    public void Dispose()
    {
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    private protected Task<RedisProcess> StartRedisAsync(params string[] options) => RedisProcess.StartAsync(
    [
        "--dir", Folder, "--repl-diskless-sync-delay", "0", "--repl-backlog-size", "64mb", "--enable-debug-command",
        "yes", .. options,
    ]);

    private protected string[] Arguments(string from, params string[] options) =>
        ["import", "--admin", Admin, "--state", Path.Combine(Folder, "state"), "--from", from, .. options];

    private protected Task<ToolResult> ImportAsync(string from, params string[] options) =>
        ToolProcess.RunAsync("dotnet", [NodeProcess.Program, .. Arguments(from, options)]);
}
