using System.Text.RegularExpressions;
using System.Xml.Linq;
using Xunit;

namespace ShardStore.Style.Tests;

public class ArchitectureTests
{
    /// <summary>Who may import whom. What is not listed imports nothing of ours.</summary>
    private static readonly Dictionary<string, string[]> Imports = new()
    {
        ["Cli"] = ["Balancer", "Client", "Engine", "Node", "Resp", "Storage"],
        ["Node"] = ["Balancer", "Engine", "Raft", "Resp", "Storage"],
        ["Engine"] = ["Lua", "Resp", "Storage"],
        ["Client"] = ["Resp"],
        ["Extensions"] = ["Client"],
        ["Aspire.Hosting"] = [],
        ["Raft"] = [],
        ["Storage"] = [],
        ["Balancer"] = [],
        ["Lua"] = [],
        ["Resp"] = [],
    };

    /// <summary>A package, and the only project that may name it.</summary>
    private static readonly Dictionary<string, string> PackageOwners = new()
    {
        ["Microsoft.FASTER.Core"] = "Storage",
        ["K4os.Compression.LZ4"] = "Storage",
        ["MathNet.Numerics"] = "Balancer",
        ["Microsoft.ML.OnnxRuntime"] = "Balancer",
        ["Aspire.Hosting"] = "Aspire.Hosting",
        ["System.CommandLine"] = "Cli",
        ["Spectre.Console"] = "Cli",
    };

    public static TheoryData<string> Projects => new(Imports.Keys);

    [Fact]
    public void There_are_no_other_projects() =>
        Assert.Equal(Imports.Keys.Order(), Directory.GetDirectories(Path.Combine(SourceTree.Root, "src"))
            .Where(folder => Directory.EnumerateFiles(folder, "*.csproj").Any())
            .Select(Path.GetFileName).Order());

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_project_imports_only_what_it_may(string project)
    {
        var references = Items(project, "ProjectReference")
            .Select(path => Path.GetFileName(Path.GetDirectoryName(path.Replace('\\', '/')))).Order();
        Assert.Equal(Imports[project], references);
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void A_package_is_named_only_by_its_owner(string project)
    {
        foreach (var package in Items(project, "PackageReference"))
            Assert.True(PackageOwners.GetValueOrDefault(package, project) == project,
                $"src/{project} references {package}, which belongs to src/{PackageOwners.GetValueOrDefault(package)}");
    }

    [Fact]
    public void Only_the_command_line_knows_the_tools_for_demonstrations_and_measurements() => Assert.Equal(
        ["src/Cli/CommandLine.cs", "src/Cli/Hosts.cs", "src/Cli/IHosts.cs"],
        SourceTree.Files.Where(file => file.IsIn("src") && !file.IsIn("src/Cli/Tools"))
            .Where(file => file.Lines.Any(line => Regex.IsMatch(line, @"\bCli\.Tools\b|\bTools\.[A-Z]")))
            .Select(file => file.Path).Order(StringComparer.Ordinal));

    /// <summary>It does so in a layer of its own, from what was copied before.</summary>
    [Fact]
    public void An_image_restores_packages_with_all_project_files_of_the_program()
    {
        var image = File.ReadAllText(Path.Combine(SourceTree.Root, "Dockerfile"));
        var copied = image[..image.IndexOf("dotnet restore", StringComparison.Ordinal)];
        foreach (var project in WithImports("Cli").Distinct())
        {
            Assert.Contains($"COPY src/{project}/ShardStore.{project}.csproj src/{project}/\n", copied);
            var file = XDocument.Load(Path.Combine(SourceTree.Root, "src", project, $"ShardStore.{project}.csproj"));
            foreach (var import in file.Descendants("Import").Select(import => import.Attribute("Project")!.Value))
                Assert.Contains($"COPY src/{Path.GetFileName(import)} src/\n", copied);
        }
    }

    /// <summary>Of Storage, the engine uses the interfaces of a store, and never one that opens files.</summary>
    [Fact]
    public void The_engine_names_no_implementation_of_storage() => Assert.DoesNotContain(
        SourceTree.Files.Where(file => file.IsIn("src/Engine")).SelectMany(file => file.Lines),
        line => Regex.IsMatch(line, @"\b(Faster\w*|LazyStore|AppendLog|\w*FileSystem|\w*StoreEngine)\b"));

    private static IEnumerable<string> WithImports(string project) =>
        [project, .. Imports[project].SelectMany(WithImports)];

    [Fact]
    public void Only_storage_names_FASTER() => OnlyIn("src/Storage", "FASTER.core");

    [Fact]
    public void Only_storage_names_LZ4() => OnlyIn("src/Storage", "K4os.");

    /// <summary>It switches the telemetry off before the package loads its library.</summary>
    [Fact]
    public void One_file_names_ONNX_Runtime() =>
        OnlyIn("src/Balancer/Forecasting/OnnxSession.cs", "Microsoft.ML.OnnxRuntime");

    [Theory]
    [InlineData("src/Raft")]
    [InlineData("src/Balancer")]
    [InlineData("src/Lua")]
    [InlineData("src/Resp")]
    [InlineData("src/Engine")]
    public void Pure_projects_have_no_time_no_chance_and_no_outside(string folder)
    {
        var findings = SourceTree.Files.Where(file => file.IsIn(folder)).SelectMany(PurityRules.Find);
        var problems = Ratchet.Read().Judge("pure " + folder, findings.Select(
            finding => finding with { Rule = "pure " + folder }));
        Assert.True(problems.Count == 0, Environment.NewLine + string.Join(Environment.NewLine, problems));
    }

    [Fact]
    public void The_nuget_packages_of_all_projects_have_one_version_each()
    {
        var path = Path.Combine(SourceTree.Root, "Directory.Packages.props");
        var names = XDocument.Load(path).Descendants("PackageVersion")
            .Select(item => (string?)item.Attribute("Include") ?? "").ToArray();
        Assert.Equal(names.Distinct(), names);
    }

    private static void OnlyIn(string place, string word)
    {
        var others = SourceTree.Files.Where(file => file.IsIn("src") && !file.IsIn(place) && file.Path != place);
        foreach (var file in others)
            Assert.DoesNotContain(file.Lines, line => line.Contains(word, StringComparison.OrdinalIgnoreCase));
    }

    private static IEnumerable<string> Items(string project, string kind) =>
        XDocument.Load(Path.Combine(SourceTree.Root, "src", project, $"ShardStore.{project}.csproj"))
            .Descendants(kind).Select(item => (string?)item.Attribute("Include") ?? "");
}
