using System.Globalization;
using System.Text.RegularExpressions;
using ShardStore.Balancer;
using ShardStore.Cli.Settings;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Tests.Admin;

namespace ShardStore.Cli.Tests.Docs;

/// <summary>Tables of docs/reference.md come from the program. With SHARDSTORE_WRITE_DOCS=1 this test writes them.
/// </summary>
public sealed partial class ReferencePageTests
{
    private const string Unknown = "| ? |";
    private static readonly string PagePath = GeneratedDocs.PathOf("reference.md");
    private readonly string _page = File.ReadAllText(PagePath);

    [GeneratedRegex("^a (?:whole )?number from (.+) to (.+)$")]
    private static partial Regex NumberRange();

    [Fact]
    public void Generated_tables_of_the_reference_match_the_program() =>
        Assert.DoesNotContain(Unknown, GeneratedDocs.Check("reference.md", Tables()));

    [Fact]
    public async Task The_reference_names_every_path_of_the_admin_API()
    {
        await using var bench = await AdminBench.StartAsync(new TestCluster().SourceOf(1));
        var (_, index) = await bench.TextAsync("/api");
        var paths = Regex.Matches(index, "<td>(?:<a[^>]*>)?(/[^<]*)").Select(match => match.Groups[1].Value).ToArray();
        Assert.Contains("/api/v1/cluster", paths);
        Assert.All(paths, path => Assert.Contains($"`{path.Replace("/api/v1", "")}`", _page));
    }

    private IEnumerable<(string Name, IEnumerable<string> Table)> Tables() =>
    [
        ("settings", [.. Heads("Setting"), .. NodeSettings.All.Select(Row)]),
        ("policy", [.. Heads("Field"), .. PolicyChecks.Numbers.Select(Row)]),
        ("commands", ["| Group | Commands |", "| --- | --- |", .. AllCommands.Table.Listed
            .Where(spec => !spec.Name.StartsWith("shardstore.", StringComparison.Ordinal)).GroupBy(spec => spec.Group)
            .Select(group => $"| {group.Key} | {Names(group.Select(spec => spec.Name.ToUpperInvariant()))} |")]),
    ];

    private static string[] Heads(string first) =>
        [$"| {first} | Default | Allowed values | Description |", "| --- | --- | --- | --- |"];

    private static string Row(Setting setting)
    {
        var isRequired = setting.DefaultText.StartsWith("none (required)", StringComparison.Ordinal);
        var standard = isRequired ? "required" : setting.DefaultText;
        var alias = setting.Alias is null ? "" : $" Alias: `{setting.Alias}`.";
        return $"| `{setting.Name}` | {standard} | {Allowed(setting)} | {setting.Help}{alias} |";
    }

    private static string Allowed(Setting setting)
    {
        const string choice = "one of ";
        if (setting.Allowed.StartsWith(choice, StringComparison.Ordinal))
            return setting.Allowed[choice.Length..];
        // These units do not say what a value looks like.
        if (setting.Unit is "letters" or "limits")
            return setting.Allowed;
        var range = NumberRange().Match(setting.Allowed);
        var isCounted = setting.Name.StartsWith(setting.Unit, StringComparison.Ordinal) || setting.Unit == "port";
        return range.Success
            ? $"{range.Groups[1]}–{range.Groups[2]}{(isCounted ? "" : " " + setting.Unit)}"
            : setting.IsFlag ? "true, false" : setting.Unit;
    }

    /// <summary>What a field means stands in the page alone.</summary>
    private string Row(PolicyChecks.NumberRange range)
    {
        var name = range.Path[2..];
        var known = Regex.Match(_page, $@"^\| `{Regex.Escape(name)}` \|.*\| (.+) \|$", RegexOptions.Multiline);
        var meaning = known.Success ? known.Groups[1].Value : "?";
        var allowed = $"{Text(range.Min)}–{Text(range.Max)}";
        return $"| `{name}` | {Text(range.Read(BalancingPolicy.Default))} | {allowed} | {meaning} |";
    }

    private static string Text(double value) => value.ToString("#,0.####", CultureInfo.InvariantCulture);

    private static string Names(IEnumerable<string> names) =>
        string.Join(' ', names.Select(name => $"`{name.Replace("|", "\\|")}`"));
}
