using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using ShardStore.Cluster.Tests.Clients;
using ShardStore.Tests;

namespace ShardStore.Cluster.Tests.Docs;

/// <summary>Runs a code block of docs/clients.md as a program of its own against the guide's cluster.</summary>
internal static class ClientSample
{
    /// <summary>What `dotnet new console` imports implicitly, as far as the samples need it.</summary>
    private const string ImplicitUsings = "global using System; global using System.IO;";

    public static async Task<ToolResult> RunAsync(FirstCluster cluster, string language, string code)
    {
        var folder = Directory.CreateDirectory(Path.Combine(cluster.Folder, Path.GetRandomFileName())).FullName;
        var source = FirstCluster.Localize(code);
        return await cluster.RunAsync(language switch
        {
            "sh" => $"bash -e {await WriteAsync(folder, "sample.sh", source)}",
            "python" => $"{OutsidePrograms.Python} {await WriteAsync(folder, "sample.py", source)}",
            "js" => $"{NodePackages.Node} {await WriteModuleAsync(folder, source)}",
            _ => $"dotnet {Compile(folder, source)}",
        });
    }

    private static async Task<string> WriteAsync(string folder, string name, string source)
    {
        var path = Path.Combine(folder, name);
        await File.WriteAllTextAsync(path, source);
        return path;
    }

    private static async Task<string> WriteModuleAsync(string folder, string source)
    {
        await NodePackages.InstallAsync();
        Directory.CreateSymbolicLink(Path.Combine(folder, "node_modules"), NodePackages.Modules);
        return await WriteAsync(folder, "sample.mjs", source);
    }

    private static string Compile(string folder, string source)
    {
        var assemblies = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator);
        var program = Path.Combine(folder, "sample.dll");
        var result = CSharpCompilation.Create(
            "sample", [CSharpSyntaxTree.ParseText(ImplicitUsings), CSharpSyntaxTree.ParseText(source)],
            assemblies.Select(path => MetadataReference.CreateFromFile(path))).Emit(program);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics));
        foreach (var library in Directory.EnumerateFiles(AppContext.BaseDirectory, "*.dll"))
            File.CreateSymbolicLink(Path.Combine(folder, Path.GetFileName(library)), library);
        var runtime = Path.ChangeExtension(typeof(ClientSample).Assembly.Location, "runtimeconfig.json");
        File.Copy(runtime, Path.ChangeExtension(program, "runtimeconfig.json"));
        return program;
    }
}
