using System.Text.RegularExpressions;
using Xunit;

namespace ShardStore.Style.Tests;

/// <summary>What the pages name is there: files, headings, types and tests.</summary>
public partial class DocsTests
{
    /// <summary>The length of the list in PlantedBugs/cases.txt, which planted bugs refer to by number.</summary>
    private const int Cases = 83;

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"^#+ (.+)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex("`([A-Z][A-Za-z0-9]*[a-z][A-Za-z0-9]*)`")]
    private static partial Regex TypeName();

    [GeneratedRegex(@"^(\d+)\. (.+)$", RegexOptions.Multiline)]
    private static partial Regex Case();

    [GeneratedRegex("`([A-Za-z0-9_.]+)`")]
    private static partial Regex TestName();

    /// <summary>Where sources and scripts send people to a heading of a page.</summary>
    [GeneratedRegex(@"(?:docs/[a-z-]+|perf/README|README|CHANGELOG)\.md(?:#[a-z0-9-]+)?")]
    private static partial Regex Reference();

    public static TheoryData<string> Pages =>
        ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "deploy/README.md", "perf/README.md", "training/README.md",
            .. Directory.EnumerateFiles(At("docs"), "*.md").Select(path => $"docs/{Path.GetFileName(path)}"),
            .. Directory.EnumerateFiles(At("models"), "*.md").Select(path => $"models/{Path.GetFileName(path)}")];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Links_lead_somewhere(string page)
    {
        var folder = Path.GetDirectoryName(page)!;
        var links = Link().Matches(File.ReadAllText(At(page))).Select(match => match.Groups[1].Value)
            .Where(link => !link.Contains("://"));
        Assert.All(links, link => AssertThere(link.StartsWith('#') ? page + link : Path.Combine(folder, link), page));
    }

    [Fact]
    public void Pages_that_the_code_names_are_there()
    {
        var folders = new[] { "src", "tests", "perf", "training" };
        var files = folders.SelectMany(folder => Directory.EnumerateFiles(At(folder), "*", SearchOption.AllDirectories))
            .Where(path => !path.Contains("/obj/") && !path.Contains("/bin/") && !path.Contains("/node_modules/")
                && Path.GetExtension(path) is ".cs" or ".csproj" or ".py" or ".sh" or "")
            .Concat(new[] { "shardstore", "test", "Dockerfile", "compose.yaml" }.Select(At));
        foreach (var file in files)
        {
            foreach (Match match in Reference().Matches(File.ReadAllText(file)))
                AssertThere(match.Value, file);
        }
    }

    [Fact]
    public void Types_that_the_architecture_names_exist()
    {
        var declared = SourceTree.Files.Where(file => file.IsIn("src")).SelectMany(file => file.Lines)
            .SelectMany(line => Regex.Matches(line, @"\b(?:class|record(?: struct)?|struct|enum|interface) (\w+)"))
            .Select(match => match.Groups[1].Value).ToHashSet();
        var folders = Directory.EnumerateDirectories(At("src/Node"), "*", SearchOption.AllDirectories)
            .Select(Path.GetFileName).ToHashSet();
        var page = File.ReadAllText(At("docs/architecture.md"));
        var named = TypeName().Matches(page).Select(match => match.Groups[1].Value);
        Assert.All(named, name => Assert.True(declared.Contains(name) || folders.Contains(name), name));
    }

    [Fact]
    public void Each_known_failure_has_a_test_that_exists()
    {
        var tests = Directory.EnumerateFiles(At("tests"), "*.cs", SearchOption.AllDirectories)
            .Where(path => !path.Contains("/obj/")).Select(File.ReadAllText).ToArray();
        var scripts = Directory.EnumerateFiles(At("tests"), "*.txt", SearchOption.AllDirectories)
            .Select(Path.GetFileName).ToHashSet();
        var cases = Case().Matches(File.ReadAllText(At("tests/Simulation/PlantedBugs/cases.txt")));
        Assert.Equal(Enumerable.Range(1, Cases), cases.Select(match => int.Parse(match.Groups[1].Value)));
        foreach (Match match in cases)
        {
            var name = TestName().Match(match.Groups[2].Value).Groups[1].Value;
            var isThere = name.Length == 0 ? match.Value.EndsWith(": seeds", StringComparison.Ordinal)
                : scripts.Contains(name) || tests.Any(text => text.Contains(name));
            Assert.True(isThere, match.Value);
        }
    }

    private static void AssertThere(string link, string from)
    {
        var parts = link.Split('#');
        var path = At(parts[0]);
        Assert.True(Path.Exists(path), $"{from}: {parts[0]} does not exist");
        if (parts.Length == 1)
            return;
        var anchors = Heading().Matches(File.ReadAllText(path)).Select(match => AnchorOf(match.Groups[1].Value));
        Assert.True(anchors.Contains(parts[1]), $"{from}: {parts[0]} has no heading for #{parts[1]}");
    }

    /// <summary>As GitHub makes it.</summary>
    private static string AnchorOf(string heading) =>
        Regex.Replace(heading.ToLowerInvariant(), @"[^\w\- ]", "").Replace(' ', '-');

    private static string At(string path) => Path.Combine(SourceTree.Root, path);
}
