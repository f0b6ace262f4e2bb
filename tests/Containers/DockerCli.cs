using ShardStore.Tests;

namespace ShardStore.Containers.Tests;

/// <summary>The docker command.</summary>
internal static class DockerCli
{
    /// <summary>The output of a command that must succeed.</summary>
    public static async Task<string> RunAsync(params string[] arguments) =>
        (await TryAsync(arguments)).Checked().Trim();

    public static Task<ToolResult> TryAsync(params string[] arguments) =>
        ToolProcess.RunAsync(OutsidePrograms.Docker, arguments);
}
