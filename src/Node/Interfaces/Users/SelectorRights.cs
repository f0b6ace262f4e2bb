using System.Collections.Frozen;
using System.Text;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>A <see cref="RuleSet"/> made ready for requests: a bit for each command, and patterns as bytes. Nothing is
/// allocated to check one.</summary>
internal sealed class SelectorRights
{
    private const CommandCategories DataCategories =
        CommandCategories.Keyspace | CommandCategories.Read | CommandCategories.Write;

    private readonly ulong[] _commands = new ulong[CommandTable.OrdinalMax / 64];
    private readonly FrozenDictionary<int, byte[][]> _firstArguments;
    private readonly (byte[] Pattern, KeyPermissions Permissions)[] _keys;
    private readonly byte[][] _channels;

    public SelectorRights(RuleSet rules, CommandTable table)
    {
        if (rules.StartsWithAll)
            Array.Fill(_commands, ulong.MaxValue);
        var firstArguments = new Dictionary<int, byte[][]>();
        foreach (var rule in rules.Commands)
            Apply(rule[0] == '+', rule[1..], table, firstArguments);
        _firstArguments = firstArguments.ToFrozenDictionary();
        HasAllKeys = rules.HasAllKeys;
        HasAllChannels = rules.HasAllChannels;
        Databases = rules.Databases;
        HasAll = rules.StartsWithAll && rules.Commands.IsEmpty && HasAllKeys && HasAllChannels && rules.HasAllDatabases;
        _keys = [.. rules.Keys.Select(key => (Encoding.Latin1.GetBytes(key.Pattern), key.Permissions))];
        _channels = [.. rules.Channels.Select(Encoding.Latin1.GetBytes)];
    }

    public bool HasAll { get; }
    public bool HasAllKeys { get; }
    public bool HasAllChannels { get; }
    public DatabaseSet Databases { get; }

    public Refusal Check(CommandSpec spec, ArgumentList arguments, DatabaseSet selected)
    {
        if (Databases != DatabaseSet.All && CheckDatabases(spec, arguments, selected) is { IsNone: false } refusal)
            return refusal;
        if (!MaySend(spec, arguments))
            return new Refusal(RefusalKind.Command, 0);
        if (spec.Has(CommandFlags.PubSub))
            return HasAllChannels ? Refusal.None : CheckChannels(spec, arguments);
        return HasAllKeys ? Refusal.None : CheckKeys(spec, arguments);
    }

    public bool MayUse(ReadOnlySpan<byte> key, KeyPermissions needed)
    {
        foreach (var (pattern, permissions) in _keys)
        {
            if ((permissions & needed) == needed && Glob.IsMatch(pattern, key))
                return true;
        }
        return false;
    }

    /// <summary>Whether one rule allows reading every key that matches a pattern. It must be the same pattern, or a
    /// plain prefix of it that is followed by a star.</summary>
    public bool MayReadAll(string match)
    {
        Span<byte> wanted = stackalloc byte[Glob.PatternBytesMax];
        wanted = wanted[..(Encoding.UTF8.TryGetBytes(match, wanted, out var length) ? length : 0)];
        foreach (var (pattern, permissions) in _keys)
        {
            if ((permissions & KeyPermissions.Read) != 0 && (wanted.SequenceEqual(pattern)
                || (pattern.AsSpan() is [.. var prefix, (byte)'*'] && !prefix.ContainsAny("*?[\\"u8)
                    && wanted.StartsWith(prefix))))
                return true;
        }
        return HasAllKeys;
    }

    /// <summary>A subscription by pattern needs the very pattern among the rules: another one could match more.
    /// </summary>
    public bool MayListen(ReadOnlySpan<byte> name, bool isPattern)
    {
        foreach (var channel in _channels)
        {
            if (isPattern ? name.SequenceEqual(channel) : Glob.IsMatch(channel, name))
                return true;
        }
        return HasAllChannels;
    }

    private static bool Concerns(string name, CommandSpec spec, CommandCategories category) =>
        (spec.Categories & category) != 0 || spec.Name == name
        || (spec.Name.Length > name.Length && spec.Name[name.Length] == '|'
            && spec.Name.StartsWith(name, StringComparison.Ordinal));

    /// <summary>The databases that a command uses without naming them.</summary>
    private static DatabaseSet ImpliedDatabases(CommandSpec spec, DatabaseSet selected) => spec.Name switch
    {
        "flushall" or "monitor" or "sync" or "save" or "bgsave" or "slowlog|get" or "commandlog|get"
            or "cluster|slot-stats" or "shardstore.hash" => DatabaseSet.All,
        // All databases share the functions and the scripts.
        "function|load" or "function|delete" or "function|flush" or "function|restore" or "function|kill"
            or "function|list" or "function|dump" or "function|stats" or "script|flush" or "script|kill"
            => DatabaseSet.All,
        "cluster|countkeysinslot" or "cluster|getkeysinslot" => selected,
        "swapdb" or "spublish" or "ssubscribe" or "sunsubscribe" => DatabaseSet.None,
        _ => (spec.Categories & DataCategories) != 0 || spec.Keys.Length > 0 ? selected : DatabaseSet.None,
    };

    private Refusal CheckDatabases(CommandSpec spec, ArgumentList arguments, DatabaseSet selected)
    {
        if (!Databases.Covers(ImpliedDatabases(spec, selected)))
            return new Refusal(RefusalKind.Database, 0);
        foreach (var (index, database) in new NamedDatabases(spec, arguments))
        {
            if (!Databases.Covers(DatabaseSet.Of(database)))
                return new Refusal(RefusalKind.Database, index);
        }
        return Refusal.None;
    }

    private void Apply(bool isAllowed, string name, CommandTable table, Dictionary<int, byte[][]> firstArguments)
    {
        var category = name[0] == '@' ? CategoryNames.Find(name[1..]) : CommandCategories.None;
        foreach (var spec in table.WithSubcommands)
        {
            if (!Concerns(name, spec, category))
                continue;
            var bit = 1UL << (spec.Ordinal % 64);
            _commands[spec.Ordinal / 64] &= ~bit;
            _commands[spec.Ordinal / 64] |= isAllowed ? bit : 0;
            firstArguments.Remove(spec.Ordinal);
        }
        var bar = name.IndexOf('|', StringComparison.Ordinal);
        if (!isAllowed || bar < 0)
            return;
        if (table.Find(Encoding.Latin1.GetBytes(name[..bar])) is not { Subcommands: [] } command)
            return;
        firstArguments[command.Ordinal] =
            [.. firstArguments.GetValueOrDefault(command.Ordinal, []), Encoding.Latin1.GetBytes(name[(bar + 1)..])];
    }

    private bool MaySend(CommandSpec spec, ArgumentList arguments)
    {
        if ((_commands[spec.Ordinal / 64] >> (spec.Ordinal % 64) & 1) != 0 || spec.Has(CommandFlags.NoAuthentication))
            return true;
        if (_firstArguments.Count == 0 || arguments.Count < 2
            || !_firstArguments.TryGetValue(spec.Ordinal, out var allowed))
            return false;
        foreach (var argument in allowed)
        {
            if (Token.Is(arguments[1], argument))
                return true;
        }
        return false;
    }

    private Refusal CheckKeys(CommandSpec spec, ArgumentList arguments)
    {
        if (SortCommand.HasPatterns(spec, arguments) && !MayUseEvery(KeyPermissions.Read))
            return new Refusal(RefusalKind.Key, 0);
        if (spec.Has(CommandFlags.ArbitraryKeys))
        {
            return MayUseEvery(spec.IsWrite ? KeyPermissions.Write : KeyPermissions.Read)
                ? Refusal.None : new Refusal(RefusalKind.Key, 0);
        }
        foreach (var (i, keys) in spec.KeysOf(arguments))
        {
            if (!MayUse(arguments[i], keys.NeedsOf?.Invoke(arguments) ?? keys.Needs))
                return new Refusal(RefusalKind.Key, i);
        }
        return Refusal.None;
    }

    private bool MayUseEvery(KeyPermissions needed)
    {
        foreach (var (pattern, permissions) in _keys)
        {
            if (pattern is [(byte)'*'] && (permissions & needed) == needed)
                return true;
        }
        return false;
    }

    private Refusal CheckChannels(CommandSpec spec, ArgumentList arguments)
    {
        var last = spec.Name switch
        {
            "publish" or "spublish" => 1,
            "subscribe" or "ssubscribe" or "psubscribe" => arguments.Count - 1,
            _ => 0,
        };
        for (var i = 1; i <= last; i++)
        {
            if (!MayListen(arguments[i], isPattern: spec.Name[0] == 'p' && spec.Name[1] == 's'))
                return new Refusal(RefusalKind.Channel, i);
        }
        return Refusal.None;
    }
}
