using ShardStore.Cluster.Tests.Standalone;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Clients;

/// <summary>The JSON and Bloom filter APIs of stock clients, on the cluster port and on the standalone port.</summary>
[Collection(nameof(StandaloneNodes))]
[Trait("Category", Categories.Processes)]
public sealed class ModuleClientTests(StandaloneNodes nodes)
{
    private static readonly string s_folder = Path.Combine(AppContext.BaseDirectory, "Clients");

    private string[] PortTexts => [$"{nodes.Cluster.Ports[0]}", $"{nodes.Cluster.StandalonePorts[0]}"];

    [ToolFact(OutsidePrograms.RedisPy)]
    public Task Redis_py() => RunAsync(OutsidePrograms.Python, "python_modules.py");

    [ToolFact(NodePackages.Node, NodePackages.Npm)]
    public async Task Node_redis()
    {
        await NodePackages.InstallAsync();
        await RunAsync(NodePackages.Node, "npm/modules.mjs");
    }

    [LongToolFact]
    public async Task NRedisStack()
    {
        // NuGet reports a cycle if a program has the name of a package that it uses.
        var program = Path.Combine(nodes.Cluster.Folder, "modules.cs");
        File.Copy(Path.Combine(s_folder, "nredisstack.csx"), program);
        (await ToolProcess.RunAsync("dotnet", ["run", "--file", program, "--", .. PortTexts])).Checked();
    }

    private async Task RunAsync(string interpreter, string script)
    {
        foreach (var (port, kind) in PortTexts.Zip(["cluster", "standalone"]))
        {
            using var emptied = await nodes.ConnectToEmptyAsync();
            (await ToolProcess.RunAsync(interpreter, Path.Combine(s_folder, script), kind, port)).Checked();
        }
    }
}
