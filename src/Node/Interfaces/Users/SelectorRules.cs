using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>Reads the rules about commands, keys, channels and databases, with the grammar and errors of Redis and
/// Valkey.</summary>
internal static class SelectorRules
{
    public const string Syntax = "Syntax error";
    private const string UnknownCommand = "Unknown command or category name in ACL";

    /// <summary>Null, and the new rules, when the word is right; else what is wrong with it.</summary>
    /// <param name="rules">As they were; then as they are.</param>
    /// <param name="word">One rule.</param>
    /// <param name="known">The commands that a rule may name. Null accepts any, as another release may have more.
    /// </param>
    public static string? Apply(ref RuleSet rules, string word, CommandTable? known)
    {
        switch (word.ToLowerInvariant())
        {
            case "allkeys" or "~*":
                rules = rules.WithKeys(KeyPattern.Every);
                return null;
            case "resetkeys":
                rules = rules with { Keys = [] };
                return null;
            case "allchannels" or "&*":
                rules = rules.WithChannel("*");
                return null;
            case "resetchannels":
                rules = rules with { Channels = [] };
                return null;
            case "allcommands" or "+@all":
                rules = rules.WithAllCommands(true);
                return null;
            case "nocommands" or "-@all":
                rules = rules.WithAllCommands(false);
                return null;
            case "alldbs":
                rules = rules with { Databases = DatabaseSet.All };
                return null;
            case "resetdbs":
                rules = rules with { Databases = DatabaseSet.None };
                return null;
            case var rule when rule.StartsWith(DatabaseSet.Prefix, StringComparison.Ordinal):
                var error = DatabaseSet.Parse(rule[DatabaseSet.Prefix.Length..], out var databases);
                rules = rules with { Databases = databases };
                return error;
        }
        return word.Length == 0 ? Syntax : word[0] switch
        {
            '~' or '%' => ApplyKeys(ref rules, word),
            '&' => ApplyChannel(ref rules, word[1..]),
            '+' or '-' => ApplyCommand(ref rules, word[0], word[1..], known),
            _ => Syntax,
        };
    }

    private static string? ApplyKeys(ref RuleSet rules, string word)
    {
        if (rules.HasAllKeys)
        {
            return "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any "
                + "effect. Try 'resetkeys' to start with an empty list of patterns";
        }
        var tilde = word.IndexOf('~', StringComparison.Ordinal);
        var permissions = word[0] == '~' ? KeyPermissions.All : KeyPermissions.Any;
        foreach (var letter in word.AsSpan(0, Math.Max(tilde, 0)).TrimStart('%'))
        {
            permissions |= char.ToUpperInvariant(letter) switch
            {
                'R' => KeyPermissions.Read,
                'W' => KeyPermissions.Write,
                _ => (KeyPermissions)byte.MaxValue,
            };
        }
        if (tilde < 0 || permissions is KeyPermissions.Any or > KeyPermissions.All || !IsPattern(word))
            return Syntax;
        rules = rules.WithKeys(new KeyPattern(word[(tilde + 1)..], permissions));
        return null;
    }

    private static string? ApplyChannel(ref RuleSet rules, string pattern)
    {
        if (rules.HasAllChannels)
        {
            return "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any"
                + " effect. Try 'resetchannels' to start with an empty list of channels";
        }
        if (!IsPattern(pattern))
            return Syntax;
        rules = rules.WithChannel(pattern);
        return null;
    }

    /// <summary>Blanks end a rule where rules are written down.</summary>
    private static bool IsPattern(string word) =>
        word.Length <= Glob.PatternBytesMax && !word.Any(c => c is ' ' or '\0' or >= '\t' and <= '\r');

    private static string? ApplyCommand(ref RuleSet rules, char sign, string name, CommandTable? known)
    {
        if (known is not null && !IsKnown(sign, name, known))
            return UnknownCommand;
        rules = rules.WithCommand(sign, name);
        return null;
    }

    private static bool IsKnown(char sign, string name, CommandTable known)
    {
        if (name.StartsWith('@'))
            return CategoryNames.Find(name[1..]) != CommandCategories.None || RedisCommandNames.IsCategory(name[1..]);
        if (AdminRights.Find(name) != AdminRoles.None || RedisCommandNames.IsCommand(name))
            return true;
        var bar = name.IndexOf('|', StringComparison.Ordinal);
        var command = bar < 0 ? name : name[..bar];
        var spec = known.Find(System.Text.Encoding.Latin1.GetBytes(command));
        var exists = spec is null ? RedisCommandNames.IsCommand(command) : !spec.Has(CommandFlags.Internal);
        if (!exists || bar < 0)
            return exists;
        var part = name[(bar + 1)..];
        if (spec is { Subcommands.Length: > 0 })
            return CommandTable.FindSubcommand(spec, System.Text.Encoding.Latin1.GetBytes(part)) is not null;
        // A command without subcommands can be allowed for one first argument; not refused for one.
        return sign == '+' && (spec is not null || !RedisCommandNames.HasSubcommands(command))
            && part.Length > 0 && !part.Any(c => c is ' ' or '|' or '\0' or >= '\t' and <= '\r');
    }
}
