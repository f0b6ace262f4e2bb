using System.Text;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Commands by name. <see cref="ShardCommands.Table"/> has those that run on a shard, and a server extends it
/// with its own. A row has the same ordinal in both.</summary>
public sealed class CommandTable
{
    public const int OrdinalMax = 512;
    private const int NameBytesMax = 32;
    private const int ShortNameBits = 10;

    /// <summary>
    /// Names of up to seven bytes by their <see cref="Pack"/> value. Those that collide are left out.
    /// </summary>
    private readonly (ulong Name, CommandSpec? Spec)[] _byShortName = new (ulong, CommandSpec?)[1 << ShortNameBits];

    private readonly Dictionary<string, CommandSpec>.AlternateLookup<ReadOnlySpan<char>> _byName;

    public CommandTable(CommandTable? extended, params (string Group, CommandSpec[] Rows)[] families)
    {
        List<CommandSpec> all = [.. extended?.WithSubcommands ?? []];
        var ordinal = all.Count;
        foreach (var (group, rows) in families)
        {
            foreach (var row in rows.Select(row => Complete(row, group)))
            {
                all.AddRange(row.Subcommands.Prepend(row));
                // The server may add a subcommand to a container of the engine.
                if (row.Name.Split('|') is [var name, _] && all.FindIndex(each => each.Name == name) is var at)
                    all[at] = all[at] with { Subcommands = [.. all[at].Subcommands, row] };
            }
        }
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(ordinal, OrdinalMax);
        WithSubcommands = all;
        var byName = all.Where(row => !row.Name.Contains('|')).ToDictionary(row => row.Name, StringComparer.Ordinal);
        _byName = byName.GetAlternateLookup<ReadOnlySpan<char>>();
        foreach (var row in byName.Values.Where(row => row.Name.Length < sizeof(ulong)))
        {
            var packed = Pack(Encoding.ASCII.GetBytes(row.Name));
            if (_byShortName[PlaceOf(packed)].Spec is null)
                _byShortName[PlaceOf(packed)] = (packed, row);
        }
        Listed = [.. byName.Values.Where(row => row.IsListed).OrderBy(row => row.Name, StringComparer.Ordinal)];

        CommandSpec Complete(CommandSpec row, string group)
        {
            row = row with { Ordinal = ++ordinal, Group = row.Group.Length > 0 ? row.Group : group };
            return row with
            {
                Categories = row.Categories | ImpliedCategories(row),
                Subcommands = [.. row.Subcommands.Select(sub => Complete(sub, row.Group))],
            };
        }
    }

    /// <summary>The commands that clients may call, sorted by name.</summary>
    public IReadOnlyList<CommandSpec> Listed { get; }

    /// <summary>All rows in the order of their ordinals, which begin at 1.</summary>
    public IReadOnlyList<CommandSpec> WithSubcommands { get; }

    /// <summary>Returns the command or container of that name, in any case, or null.</summary>
    public CommandSpec? Find(ReadOnlySpan<byte> name)
    {
        if (name.Length >= sizeof(ulong))
            return FindByText(name);
        var packed = Pack(name);
        var (known, spec) = _byShortName[PlaceOf(packed)];
        return known == packed ? spec : FindByText(name);
    }

    /// <summary>Returns the command to execute. For a container, that is the subcommand.</summary>
    public CommandSpec? Resolve(ArgumentList arguments)
    {
        var spec = Find(arguments[0]);
        if (spec == null || spec.Subcommands.Length == 0 || arguments.Count < 2)
            return spec;
        return FindSubcommand(spec, arguments[1]);
    }

    /// <summary>Returns the command inside a wrapper and narrows the arguments to it, or null if that command is
    /// unknown or has the wrong number of arguments. Any other command is returned as it is.</summary>
    public CommandSpec? Unwrap(CommandSpec spec, scoped ref ArgumentList arguments)
    {
        if (spec.InnerAt == 0)
            return spec;
        arguments = arguments.Slice(spec.InnerAt);
        return Resolve(arguments) is { } inner && inner.TakesCount(arguments.Count) ? inner : null;
    }

    public static CommandSpec? FindSubcommand(CommandSpec container, ReadOnlySpan<byte> name)
    {
        foreach (var spec in container.Subcommands)
        {
            var own = spec.Name.AsSpan(container.Name.Length + 1);
            if (own.Length == name.Length && Ascii.EqualsIgnoreCase(name, own))
                return spec;
        }
        return null;
    }

    /// <summary>The length and the lowercase bytes of a name as one number.</summary>
    private static ulong Pack(ReadOnlySpan<byte> name)
    {
        var packed = (ulong)name.Length;
        foreach (var each in name)
            packed = (packed << 8) | (char.IsAsciiLetterUpper((char)each) ? each | 0x20u : each);
        return packed;
    }

    /// <summary>Fibonacci hashing.</summary>
    private static int PlaceOf(ulong packed) => (int)((packed * 0x9E3779B97F4A7C15) >> (64 - ShortNameBits));

    private CommandSpec? FindByText(ReadOnlySpan<byte> name)
    {
        Span<char> lower = stackalloc char[NameBytesMax];
        if (name.Length > NameBytesMax || Ascii.ToLower(name, lower, out var count) != 0)
            return null;
        return _byName.TryGetValue(lower[..count], out var spec) ? spec : null;
    }

    /// <summary>These follow Redis 7.0, so that ACL rules mean the same here.</summary>
    private static CommandCategories ImpliedCategories(CommandSpec row)
    {
        var speed = row.Has(CommandFlags.Fast) ? CommandCategories.Fast : CommandCategories.Slow;
        return row.Subcommands.Length > 0 ? speed : speed
            | (row.IsWrite ? CommandCategories.Write : 0)
            | (row.Has(CommandFlags.ReadOnly) && !row.IsScript ? CommandCategories.Read : 0)
            | (row.Has(CommandFlags.Admin) ? CommandCategories.Admin | CommandCategories.Dangerous : 0)
            | row.Group switch
            {
                "string" => CommandCategories.String,
                "hash" => CommandCategories.Hash,
                "set" => CommandCategories.Set,
                "list" => CommandCategories.List,
                "sorted-set" => CommandCategories.SortedSet,
                "stream" => CommandCategories.Stream,
                "hyperloglog" => CommandCategories.HyperLogLog,
                "geo" => CommandCategories.Geo,
                "json" => CommandCategories.Json,
                "bf" => CommandCategories.Bloom,
                "bitmap" => CommandCategories.Bitmap,
                "generic" when row.Name is not ("memory|usage" or "sort" or "sort_ro") => CommandCategories.Keyspace,
                "transactions" => CommandCategories.Transaction,
                "connection" => CommandCategories.Connection,
                "scripting" => CommandCategories.Scripting,
                "pubsub" => CommandCategories.PubSub,
                _ => 0,
            };
    }
}
