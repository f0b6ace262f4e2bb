using System.Text.Json;
using System.Text.RegularExpressions;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Cluster.Tests.Forecasts;

/// <summary>However a process starts, a forecast in it asks nobody and leaves nothing. The installed tool has its test
/// beside those of the packages.</summary>
[Trait("Category", Categories.Processes)]
public sealed partial class TelemetryTests : IDisposable
{
    private readonly SilentForecast _forecast = new();

    public void Dispose() => _forecast.Dispose();

    [ToolFact(SilentForecast.Strace, SilentForecast.Unshare)]
    public async Task The_program_asks_nobody_and_leaves_nothing()
    {
        var output = await _forecast.RunAsync(["dotnet", NodeProcess.Program, .. _forecast.Arguments()]);
        Assert.Contains("\nlstm ", output);
    }

    [ToolFact(SilentForecast.Strace, SilentForecast.Unshare)]
    public async Task The_launcher_asks_nobody_and_leaves_nothing()
    {
        var output = await _forecast.RunAsync([.. await LauncherAsync(), .. _forecast.Arguments()]);
        Assert.Contains("\nlstm ", output);
    }

    /// <summary>As a process of this machine: with the variables and the entry point of the image, the program in its
    /// folder.</summary>
    [ToolFact(SilentForecast.Strace, SilentForecast.Unshare)]
    public async Task An_image_asks_nobody_and_leaves_nothing()
    {
        var image = await File.ReadAllTextAsync(Path.Combine(ProgramRun.RepositoryRoot(), "Dockerfile"));
        var variables = Variables().Match(image[image.LastIndexOf("\nFROM ", StringComparison.Ordinal)..]);
        var entry = JsonSerializer.Deserialize<string[]>(EntryPoint().Match(image).Groups[1].Value)!;
        var script = await File.ReadAllTextAsync(
            Path.Combine(DocPages.Root, "deploy", "docker", Path.GetFileName(Assert.Single(entry))));
        var output = await _forecast.RunAsync([
            "env", .. variables.Groups[1].Value.Split([' ', '\\', '\n'], StringSplitOptions.RemoveEmptyEntries),
            "sh", "-c", script.Replace("/app/shardstore.dll", NodeProcess.Program), entry[0],
            .. _forecast.Arguments()]);
        Assert.Contains("\nlstm ", output);
    }

    [ToolFact(SilentForecast.Strace, SilentForecast.Unshare)]
    public async Task Another_program_that_forecasts_asks_nobody_and_leaves_nothing()
    {
        var output = await _forecast.RunAsync("dotnet", typeof(HostedForecast).Assembly.Location);
        Assert.StartsWith("forecast by lstm: ", output);
    }

    [GeneratedRegex(@"^ENV ((?:.*\\\n)*.*)$", RegexOptions.Multiline)]
    private static partial Regex Variables();

    [GeneratedRegex("^ENTRYPOINT (.*)$", RegexOptions.Multiline)]
    private static partial Regex EntryPoint();

    /// <summary>The launcher in a folder of its own, where the build's answer is the program under test.</summary>
    private async Task<string[]> LauncherAsync()
    {
        var launcher = Path.Combine(_forecast.Folder, "shardstore");
        File.Copy(Path.Combine(ProgramRun.RepositoryRoot(), "shardstore"), launcher);
        Directory.CreateSymbolicLink(Path.Combine(_forecast.Folder, ".ci"), Path.Combine(DocPages.Root, ".ci"));
        Directory.CreateDirectory(Path.Combine(_forecast.Folder, "src"));
        var tools = Directory.CreateDirectory(Path.Combine(_forecast.Folder, "tools")).FullName;
        var dotnet = (await ToolProcess.RunAsync("sh", "-c", "command -v dotnet")).Checked().Trim();
        var builder = Path.Combine(tools, "dotnet");
        await File.WriteAllTextAsync(builder, $"""
            #!/bin/sh
            case $1 in restore | build) exit ;; esac
            [ "$1" = publish ] || exec '{dotnet}' "$@"
            while [ "$1" != -o ]; do shift; done
            ln -s '{Path.GetDirectoryName(NodeProcess.Program)}' "$2"

            """);
        (await ToolProcess.RunAsync("chmod", "+x", builder)).Checked();
        return ["env", $"PATH={tools}:{Environment.GetEnvironmentVariable("PATH")}", launcher];
    }
}
