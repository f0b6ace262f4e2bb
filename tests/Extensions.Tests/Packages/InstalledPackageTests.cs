using ShardStore.Extensions.Tests.Support;
using ShardStore.Tests;

namespace ShardStore.Extensions.Tests.Packages;

/// <summary>The packages as a user installs them: from their folder, into a program that knows nothing of this
/// checkout.
/// </summary>
[Collection(SharedClusterCollection.Name)]
[Trait("Category", Categories.Processes)]
public sealed class InstalledPackageTests(SharedCluster cluster) : IDisposable
{
    private const string Project = """
        <Project Sdk="Microsoft.NET.Sdk">
          <PropertyGroup>
            <OutputType>Exe</OutputType>
            <TargetFramework>net11.0</TargetFramework>
            <ImplicitUsings>enable</ImplicitUsings>
            <UseAppHost>false</UseAppHost>
          </PropertyGroup>
          <ItemGroup>
            <PackageReference Include="ShardStore.Client" Version="*" />
          </ItemGroup>
        </Project>
        """;

    private const string Program = """
        using ShardStore.Client;

        await using var client = await ShardStoreClient.ConnectAsync(new ClientOptions { Endpoints = args });
        (await client.SetAsync("installed", "works")).EnsureDone();
        Console.WriteLine(await client.GetStringAsync("installed"));
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("shardstore-installed-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_program_outside_the_checkout_gets_and_sets_with_the_package_alone()
    {
        var packages = await PackedPackages.FolderAsync();
        await File.WriteAllTextAsync(Path.Combine(_folder, "Try.csproj"), Project);
        await File.WriteAllTextAsync(Path.Combine(_folder, "Program.cs"), Program);
        // Into a folder of its own: the user's would keep the packages of an earlier build.
        await Tool.RunAsync(
            _folder, "dotnet", "build", "-v", "q", "-nodeReuse:false", "-p:UseSharedCompilation=false", "-o", "out",
            $"-p:RestoreSources={packages}", $"-p:RestorePackagesPath={Path.Combine(_folder, "installed")}");
        var output = await Tool.RunAsync(
            _folder, ["dotnet", Path.Combine("out", "Try.dll"), .. cluster.Nodes.Endpoints]);
        Assert.Equal("works", output.Trim());
    }
}
