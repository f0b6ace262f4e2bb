using System.CommandLine;
using ShardStore.Cli.Settings;
using ShardStore.Node;

namespace ShardStore.Cli;

/// <summary>`redis-server`: a node that is started the way tools start Redis.</summary>
internal static class RedisServerVerb
{
    public const string Name = "redis-server";

    public static Command Build(IHosts hosts, Func<string, string?> environment)
    {
        var verb = new Command(Name,
            "Run one node in place of a Redis server. This is what the container image runs without settings. The "
            + "SHARDSTORE_NAME environment variables of `node` apply too.")
        {
            TreatUnmatchedTokensAsErrors = false,
        };
        var options = new SettingOptions(verb, RedisServerSettings.All);
        verb.SetAction((parsed, stop) =>
        {
            var given = options.Given(parsed);
            string[] tuning = [.. parsed.UnmatchedTokens.Where(word => word != "").Select(TuningOptionOf)];
            var node = RedisServerSettings.Read(given, tuning, environment);
            return RedisServerSettings.DirectoryOf(given, node)
                .RunNodeAsync(hosts, node, parsed.InvocationConfiguration.Output, stop);
        });
        return verb;
    }

    /// <summary>Rewrites the arguments of this command as --name=value. Redis gives an option all words up to the next
    /// one, and also accepts an option and its value in one argument, which Testcontainers relies on. The parser
    /// knows neither form, and would read a password that begins with @ as the name of a file. Of a repeated option,
    /// only the last value is kept.</summary>
    public static string[] Normalize(string[] arguments)
    {
        if (arguments is not [Name, .. var words])
            return arguments;
        List<(string? Option, string[] Words)> normal = [(null, [Name])];
        for (var at = 0; at < words.Length;)
        {
            var word = words[at++];
            if (!IsOption(word) || word == "--help")
            {
                normal.Add((null, [word]));
                continue;
            }
            var parts = word.Split([' ', '='], 2);
            List<string> values = [.. parts[1..].Select(value => word[parts[0].Length] == ' ' ? Bare(value) : value)];
            while (at < words.Length && !IsOption(words[at]))
                values.Add(words[at++]);
            var joined = string.Join(' ', values);
            normal.RemoveAll(earlier => parts[0].Equals(earlier.Option, StringComparison.OrdinalIgnoreCase));
            normal.Add((parts[0], joined.Length > 0 ? [$"{parts[0]}={joined}"]
                : values.Count > 0 ? [parts[0], ""] : [parts[0]]));
        }
        return [.. normal.SelectMany(each => each.Words)];
    }

    private static string TuningOptionOf(string word) =>
        IsOption(word) && word[2..].Split('=')[0] is var name && RedisServerSettings.IsTuning(name)
            ? name : throw Unsupported(word);

    private static bool IsOption(string word) => word.StartsWith("--", StringComparison.Ordinal);

    /// <summary>Redis reads such an argument as a line of its configuration file, where values may be quoted.</summary>
    private static string Bare(string value) =>
        value.Trim() is [('"' or '\'') and var first, .. var quoted, var last] && first == last ? quoted : value.Trim();

    private static UsageException Unsupported(string word)
    {
        // The value of an unknown option may be a password.
        var problem = word.StartsWith('-')
            ? $"the option '{word.Split('=')[0]}' is not supported"
            : $"'{word}' is not an option, and Redis configuration files are not supported";
        var accepted = string.Join(", ", RedisServerSettings.All.Select(setting => "--" + setting.Name));
        return new UsageException(
            $"{Name}: {problem}; the accepted options are {accepted}, and those that only tune Redis");
    }
}
