using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Docs;

/// <summary>Runs lines as people type them, in a folder of the test, with the program under test.</summary>
/// <param name="folder">Where the reader would be.</param>
/// <param name="environment">As NAME=value.</param>
/// <param name="replaced">Where the test has another place than the reader, or less time.</param>
internal sealed class DocShell(
    string folder, IReadOnlyList<string> environment, IReadOnlyList<(string Shown, string Run)> replaced)
{
    public Task<ToolResult> RunAsync(string line)
    {
        foreach (var (shown, run) in replaced)
            line = line.Replace(shown, run, StringComparison.Ordinal);
        return ToolProcess.RunAsync(
            "env",
            [
                "-C", folder, .. environment,
                "bash", "-c", $"shardstore() {{ dotnet '{NodeProcess.Program}' \"$@\"; }}\n{line}",
            ]);
    }
}
