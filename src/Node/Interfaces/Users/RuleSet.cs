using System.Collections.Immutable;
using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>Which commands, keys, channels and databases go together: what Redis calls a selector. Text is Latin-1, a
/// character a byte.</summary>
internal sealed record RuleSet
{
    public static readonly RuleSet Nothing = new();

    /// <summary>The rules about commands begin with all of them, or with none.</summary>
    public bool StartsWithAll { get; init; }

    /// <summary>In their order, as +get, -@write or +client|list.</summary>
    public ImmutableArray<string> Commands { get; init; } = [];

    public ImmutableArray<KeyPattern> Keys { get; init; } = [];
    public ImmutableArray<string> Channels { get; init; } = [];
    public DatabaseSet Databases { get; init; } = DatabaseSet.All;

    public bool HasAllKeys => Keys is [{ Pattern: "*", Permissions: KeyPermissions.All }];
    public bool HasAllChannels => Channels is ["*"];
    public bool HasAllDatabases => Databases == DatabaseSet.All;

    public string TellCommands() => string.Join(' ', Commands.Prepend(StartsWithAll ? "+@all" : "-@all"));

    public string TellKeys() => string.Join(' ', Keys);

    public string TellChannels() => string.Join(' ', Channels.Select(channel => "&" + channel));

    /// <summary>As in Redis' ACL files: reading it gives the same rules, whatever was there before. The default
    /// alldbs is left out, because older releases cannot read it.</summary>
    public override string ToString() => string.Join(' ', ((string[])
    [
        TellKeys(), HasAllChannels ? "" : "resetchannels", TellChannels(), HasAllDatabases ? "" : Databases.ToString(),
        TellCommands(),
    ]).Where(part => part.Length > 0));

    /// <summary>A rule takes the place of those that it makes pointless: the same one, and those about its parts.
    /// </summary>
    public RuleSet WithCommand(char sign, string name)
    {
        name = name.ToLowerInvariant();
        var kept = Commands.Where(rule => rule.AsSpan(1) is var old && !old.SequenceEqual(name)
            && !(old.StartsWith(name, StringComparison.Ordinal) && old[name.Length] == '|'));
        return this with { Commands = [.. kept, sign + name] };
    }

    public RuleSet WithAllCommands(bool areAllowed) => this with { StartsWithAll = areAllowed, Commands = [] };

    public RuleSet WithKeys(KeyPattern added)
    {
        if (added == KeyPattern.Every)
            return this with { Keys = [added] };
        var same = Keys.FirstOrDefault(known => known.Pattern == added.Pattern);
        return this with
        {
            Keys = same is null ? Keys.Add(added)
                : Keys.Replace(same, same with { Permissions = same.Permissions | added.Permissions }),
        };
    }

    public RuleSet WithChannel(string pattern) => this with
    {
        Channels = pattern == "*" ? ["*"] : Channels.Contains(pattern) ? Channels : Channels.Add(pattern),
    };
}

/// <summary>Keys that a user may read, write or both.</summary>
internal sealed record KeyPattern(string Pattern, KeyPermissions Permissions)
{
    public static readonly KeyPattern Every = new("*", KeyPermissions.All);

    public override string ToString() => Permissions switch
    {
        KeyPermissions.Read => "%R~" + Pattern,
        KeyPermissions.Write => "%W~" + Pattern,
        _ => "~" + Pattern,
    };
}
