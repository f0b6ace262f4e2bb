namespace ShardStore.Tests.Nodes;

/// <summary>The real `shardstore ctl` against one node.</summary>
internal static class Ctl
{
    /// <summary>What it wrote; it must have ended well.</summary>
    public static async Task<string> RunAsync(int adminPort, params string[] arguments) =>
        (await TryRunAsync(adminPort, arguments)).Checked();

    public static Task<ToolResult> TryRunAsync(int adminPort, params string[] arguments) =>
        InProcessCommand.RunAsync(["ctl", .. arguments, "--admin", $"http://127.0.0.1:{adminPort}"]);
}
