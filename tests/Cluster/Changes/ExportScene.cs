using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Changes;

/// <summary>Runs exports from the cluster to a server.</summary>
public abstract class ExportScene(StandaloneNodes nodes) : ChangeScene(nodes)
{
    private int _marks;

    private protected string[] Arguments(int port, params string[] options) =>
    [
        "export", "--admin", $"http://127.0.0.1:{Nodes.Cluster.AdminPorts[0]}",
        "--state", Path.Combine(Folder, "state"),
        "--to", $"redis://127.0.0.1:{port}", .. options,
    ];

    private protected Task<ToolResult> ExportAsync(int port, params string[] options) =>
        InProcessCommand.RunAsync(Arguments(port, options));

    private protected async Task<InProcessCommand> FollowAsync(int port, params string[] options)
    {
        var export = InProcessCommand.Start(Arguments(port, ["--follow", .. options]));
        await UntilAsync(export, () => export.Output.Contains("following: "));
        return export;
    }

    private protected static Task UntilAsync(InProcessCommand export, Func<bool> condition) =>
        Waiting.UntilAsync(condition, Patience, () => export.Output + export.Errors);

    /// <summary>Writes a new key, and waits until the target has it.</summary>
    private protected async Task PassMarkAsync(InProcessCommand export, RespClient target, RespClient? source = null)
    {
        var key = $"mark{++_marks}";
        Assert.Equal("+OK", (source ?? Plain).Call($"set {key} 1"));
        await UntilAsync(export, () => target.Call($"exists {key}") == ":1");
    }
}
