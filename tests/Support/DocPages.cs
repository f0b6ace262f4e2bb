using System.Text.RegularExpressions;

namespace ShardStore.Tests;

/// <summary>The pages that people read, and what stands in them to be typed.</summary>
internal static partial class DocPages
{
    public static string Root { get; } = FindRoot();

    public static IEnumerable<string> Paths =>
        [Path.Combine(Root, "README.md"), .. Directory.EnumerateFiles(Path.Combine(Root, "docs"), "*.md").Order()];

    [GeneratedRegex(@"^```(\w*)\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex(@"`((?:shardstore|ctl) [^`]+)`")]
    private static partial Regex Inline();

    /// <summary>A word, or text in quotes.</summary>
    [GeneratedRegex(@"'([^']*)'|""([^""]*)""|([^\s'""]+)")]
    private static partial Regex Word();

    [GeneratedRegex(@"(^|\s)#.*")]
    private static partial Regex Comment();

    [GeneratedRegex(@"(^|/|\s)shardstore (ctl \w|forecast \w|simulate -)")]
    private static partial Regex OfCluster();

    public static IEnumerable<string> Blocks(string page, string language) => Block().Matches(page)
        .Where(match => match.Groups[1].Value == language).Select(match => match.Groups[2].Value);

    /// <summary>The arguments of every call of the program in blocks of commands.</summary>
    public static IEnumerable<string[]> Calls(string page) => Blocks(page, "sh").Concat(Blocks(page, ""))
        .SelectMany(block => block.Replace("\\\n", " ").Split('\n')).SelectMany(CallsOf);

    /// <summary>The lines that ask a running cluster something, or need none.</summary>
    public static IEnumerable<string> Lines(string page) => Blocks(page, "sh").SelectMany(block => block.Split('\n'))
        .Concat(Inline().Matches(Block().Replace(page, "")).Select(match => match.Groups[1].Value))
        .Select(line => Comment().Replace(line, "").TrimEnd())
        .Where(line => OfCluster().IsMatch(line));

    /// <summary>What the pages hand to a project that `dotnet run` starts.</summary>
    public static IEnumerable<string[]> RunsOf(string project) => Paths.Select(File.ReadAllText)
        .SelectMany(page => Blocks(page, "sh")).SelectMany(block => block.Split('\n'))
        .Select(line => Comment().Replace(line, "").Split($"--project {project} -- ")).Where(parts => parts.Length == 2)
        .Select(parts => parts[1].Split(' ', StringSplitOptions.RemoveEmptyEntries));

    /// <summary>The same within the text, where a command may be named without its arguments.</summary>
    public static IEnumerable<string[]> Mentions(string page) => Inline().Matches(Block().Replace(page, ""))
        .SelectMany(match => CallsOf(match.Groups[1].Value));

    private static IEnumerable<string[]> CallsOf(string line)
    {
        foreach (var command in Regex.Split(Comment().Replace(line, ""), @"&&|\||;|>"))
        {
            var words = Word().Matches(command)
                .Select(match => match.Groups[1].Value + match.Groups[2].Value + match.Groups[3].Value)
                .SkipWhile(word => word == "sudo" || word.StartsWith("SHARDSTORE_", StringComparison.Ordinal))
                .ToArray();
            if (words.Length > 1 && Path.GetFileName(words[0]) == "shardstore")
                yield return words[1..];
            else if (words.Length > 1 && words[0] == "ctl")
                yield return words;
        }
    }

    private static string FindRoot()
    {
        var at = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(at, "ShardStore.sln")))
            at = Path.GetDirectoryName(at) ?? throw new InvalidOperationException("no ShardStore.sln above the tests");
        return at;
    }
}
