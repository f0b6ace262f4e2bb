using ShardStore.Tests;

namespace ShardStore.Extensions.Tests.Packages;

/// <summary>`dotnet tool install --global` as a new user does it: into a home that holds nothing.</summary>
public sealed class InstalledTool : IAsyncLifetime
{
    private readonly string _home = Directory.CreateTempSubdirectory("shardstore-home-").FullName;

    internal string Program => Path.Combine(_home, ".dotnet", "tools", "shardstore");

    public async ValueTask InitializeAsync()
    {
        var packages = await PackedPackages.FolderAsync();
        (await ToolProcess.RunAsync(
            "env", $"HOME={_home}", "DOTNET_CLI_TELEMETRY_OPTOUT=1", "dotnet", "tool", "install", "--global",
            "ShardStore", "--add-source", packages)).Checked();
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_home, recursive: true);
        return ValueTask.CompletedTask;
    }
}
