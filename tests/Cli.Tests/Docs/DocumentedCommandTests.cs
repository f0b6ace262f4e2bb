using System.CommandLine;
using System.CommandLine.Parsing;
using System.Reflection;
using System.Text.RegularExpressions;
using ShardStore.Balancer;
using ShardStore.Cli.Settings;
using ShardStore.Tests;

namespace ShardStore.Cli.Tests.Docs;

/// <summary>What the pages tell people to type is what the program takes.</summary>
public sealed class DocumentedCommandTests
{
    /// <summary>Stand for a name that the reader chooses.</summary>
    private static readonly string[] Placeholders = ["COMMAND", "URL", "DIR", "HOST:PORT", "FILE"];

    private static readonly Setting[] Settings = [.. typeof(CommandLine).Assembly.GetTypes()
        .SelectMany(type => type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic))
        .Where(field => typeof(Setting).IsAssignableFrom(field.FieldType) && !field.DeclaringType!.IsGenericType)
        .Select(field => (Setting)field.GetValue(null)!)];

    public static TheoryData<string> Pages =>
        [.. DocPages.Paths.Select(path => Path.GetRelativePath(DocPages.Root, path))];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Commands_and_their_values_are_taken(string page)
    {
        var root = CommandLine.Build(new FakeHosts(), _ => null);
        var text = Read(page);
        var calls = DocPages.Calls(text).Select(words => (Words: words, Problem: ProblemOf(root.Parse(words))));
        var mentions = DocPages.Mentions(text).Select(words => (Words: words, Problem: ProblemOf(root.Parse(words))))
            .Where(call => call.Problem?.StartsWith("Required ", StringComparison.Ordinal) != true);
        var problems = calls.Concat(mentions).Where(call => call.Problem is not null)
            .Select(call => $"shardstore {string.Join(' ', call.Words)}: {call.Problem}").ToArray();
        Assert.True(problems.Length == 0, string.Join(Environment.NewLine, problems));
    }

    [Fact]
    public void Examples_of_help_are_taken()
    {
        var root = CommandLine.Build(new FakeHosts(), _ => null);
        // What stands behind a gap explains; a line that goes on begins with an option.
        var lines = Examples.ByCommand.Values.SelectMany(lines => lines)
            .Select(line => Regex.Replace(line, @"(?<=\S) {3,}.*|^ +[^ -].*|…|\$\(.*?\)", ""));
        var calls = DocPages.Calls($"```sh\n{string.Join('\n', lines)}\n```").ToArray();
        Assert.True(calls.Length > 40, $"{calls.Length} are found");
        Assert.All(calls, words => Assert.Null(ProblemOf(root.Parse(words))));
    }

    [Fact]
    public void Commands_are_found_and_wrong_ones_are_seen()
    {
        var root = CommandLine.Build(new FakeHosts(), _ => null);
        const string page = """
            Try `ctl statuss`, or `ctl why`.
            ```sh
            ./shardstore dev --nodes 99   # too many
            sudo /opt/shardstore ctl --admin http://127.0.0.1:8001 status > file
            ```
            """;
        var calls = DocPages.Calls(page).ToArray();
        Assert.Equal([true, false], calls.Select(words => ProblemOf(root.Parse(words)) is not null));
        Assert.Equal(2, DocPages.Mentions(page).Count());
    }

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task Documents_are_taken(string page)
    {
        foreach (var json in DocPages.Blocks(Read(page), "json"))
        {
            if (json.Contains("\"format\""))
                PolicyDocument.Parse(json);
            else if (json.Contains("\"dir\""))
                await TakesConfigurationAsync(json);
        }
    }

    private static async Task TakesConfigurationAsync(string json)
    {
        var path = Path.GetTempFileName();
        await File.WriteAllTextAsync(path, json);
        var run = await CliRun.OfAsync("node", "--config", path);
        File.Delete(path);
        Assert.True(run.ExitCode == 0, run.Errors);
    }

    private static string Read(string page) => File.ReadAllText(Path.Combine(DocPages.Root, page));

    private static string? ProblemOf(ParseResult parsed)
    {
        // Certificates and passwords are where the reader has put them.
        var errors = parsed.Errors.Where(error => !error.Message.Contains(": no such file;")).ToArray();
        if (errors.Length > 0 && !parsed.Tokens.Any(token => token.Value == "--help"))
            return errors[0].Message;
        return parsed.CommandResult.Children.OfType<OptionResult>().Select(ProblemOf)
            .FirstOrDefault(problem => problem is not null);
    }

    /// <summary>The parser takes values as text; what is allowed its setting knows, which help tells in its words.
    /// </summary>
    private static string? ProblemOf(OptionResult given)
    {
        var setting = Settings.FirstOrDefault(setting => "--" + setting.Name == given.Option.Name && !setting.IsFlag
            && given.Option.Description?.StartsWith($"{setting.Help} Allowed: {setting.Allowed}.") == true);
        if (setting is null || given.Tokens.Count == 0 || Placeholders.Contains(given.Tokens[0].Value))
            return null;
        var parse = (Delegate)setting.GetType().GetProperty("Parse")!.GetValue(setting)!;
        return parse.DynamicInvoke(given.Tokens[0].Value) is null
            ? $"{given.Option.Name} '{given.Tokens[0].Value}' must be {setting.Allowed}"
            : null;
    }
}
