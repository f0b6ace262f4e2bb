using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>All that a user may do, made ready for requests.</summary>
public sealed class UserRights
{
    public static readonly UserRights None = new(new User(""), ShardCommands.Table);

    private readonly CommandTable _table;
    private readonly SelectorRights[] _selectors;

    internal UserRights(User user, CommandTable table)
    {
        _table = table;
        _selectors = [.. user.Selectors.Prepend(user.Root).Select(rules => new SelectorRights(rules, table))];
        HasAll = _selectors.Any(selector => selector.HasAll);
        HasDatabaseRules = user.HasDatabaseRules;
        AdminRoles = user.Selectors.Aggregate(
            AdminRights.Of(user.Root), (roles, rules) => roles | AdminRights.Of(rules));
    }

    /// <summary>Nothing else needs to be asked.</summary>
    public bool HasAll { get; }

    public bool HasDatabaseRules { get; }

    /// <summary>Tracking knows a key only by its name, so a broadcast reveals the keys of all databases.</summary>
    public bool MayTrackPrefixes => !HasDatabaseRules;

    public AdminRoles AdminRoles { get; }

    /// <summary>For a command that may run in any database.</summary>
    public Refusal Check(CommandSpec spec, ArgumentList arguments) => Check(spec, arguments, DatabaseSet.All);

    /// <summary>The command of a wrapper must be allowed as if it came alone.</summary>
    public Refusal Check(CommandSpec spec, ArgumentList arguments, DatabaseSet selected)
    {
        var refusal = CheckOne(spec, arguments, selected);
        if (!refusal.IsNone || spec.InnerAt == 0)
            return refusal;
        var inner = arguments;
        // One that cannot be carried out is refused for that.
        if (_table.Unwrap(spec, ref inner) is not { } called)
            return refusal;
        refusal = CheckOne(called, inner, selected);
        return refusal.IsNone ? refusal : refusal with
        {
            Index = refusal.Index + spec.InnerAt,
            Inner = called,
        };
    }

    /// <summary>A change stream contains the names and values of other keys, so a user who may not read all of them may
    /// neither read nor change it.</summary>
    public Refusal Check(CommandSpec spec, ArgumentList arguments, int database, ChangeCatalog changes)
    {
        var refusal = Check(spec, arguments, DatabaseSet.Of(database));
        var inner = arguments;
        if (!refusal.IsNone || changes is { Definitions: [], Retired: null } || spec.Has(CommandFlags.PubSub)
            || _table.Unwrap(spec, ref inner) is not { } called)
            return refusal;
        foreach (var (i, keys) in called.KeysOf(inner))
        {
            if (keys.Needs != KeyPermissions.Any && inner[i].StartsWith("changes:"u8)
                && (Hides(changes.Definitions, inner[i]) || Hides(changes.Retired ?? [], inner[i])))
                return new Refusal(RefusalKind.Key, i + arguments.Count - inner.Count);
        }
        return Refusal.None;
    }

    public bool HasAllKeysIn(DatabaseSet databases)
    {
        foreach (var selector in _selectors)
        {
            if (selector.HasAllKeys && selector.Databases.Covers(databases))
                return true;
        }
        return false;
    }

    /// <summary>Whether the reply of this command may count the keys of a database.</summary>
    public bool MayCount(CommandSpec spec, ArgumentList arguments, int database)
    {
        var counted = DatabaseSet.Of(database);
        foreach (var selector in _selectors)
        {
            if (selector.Databases.Covers(counted) && selector.Check(spec, arguments, counted).IsNone)
                return true;
        }
        return false;
    }

    /// <summary>Whether a list of the keys in these databases may have it.</summary>
    public bool MaySee(ReadOnlySpan<byte> key, DatabaseSet databases)
    {
        foreach (var selector in _selectors)
        {
            if (selector.Databases.Covers(databases)
                && (selector.HasAllKeys || selector.MayUse(key, KeyPermissions.Any)))
                return true;
        }
        return false;
    }

    /// <summary>Whether a keyspace notification on this channel may be delivered.</summary>
    public bool MayHear(ReadOnlySpan<byte> channel, int database)
    {
        foreach (var selector in _selectors)
        {
            if (selector.Databases.Covers(DatabaseSet.Of(database)) && selector.MayListen(channel, isPattern: false))
                return true;
        }
        return false;
    }

    public bool MayListen(ReadOnlySpan<byte> name, bool isPattern)
    {
        foreach (var selector in _selectors)
        {
            if (selector.MayListen(name, isPattern))
                return true;
        }
        return false;
    }

    /// <summary>It is enough that the user may use the stream's database, whichever one is selected, because a
    /// transaction could swap the stream into another.</summary>
    private bool Hides(IReadOnlyList<ChangeDefinition> streams, ReadOnlySpan<byte> key)
    {
        for (var i = 0; i < streams.Count; i++)
        {
            var stream = streams[i];
            if (!stream.IsDestination(key))
                continue;
            var home = DatabaseSet.Of(stream.DestinationDatabase());
            var captured = stream.Database == ChangeDefinition.AllDatabases ? DatabaseSet.All : home;
            var (reaches, mayRead) = (false, false);
            foreach (var selector in _selectors)
            {
                reaches |= selector.Databases.Covers(home)
                    && (selector.HasAllKeys || selector.MayUse(key, KeyPermissions.Any));
                mayRead |= selector.Databases.Covers(captured) && selector.MayReadAll(stream.Match);
            }
            if (!mayRead && reaches)
                return true;
        }
        return false;
    }

    private Refusal CheckOne(CommandSpec spec, ArgumentList arguments, DatabaseSet selected)
    {
        if (spec.Has(CommandFlags.Bulk) && spec.IsWrite && !AdminRoles.HasFlag(AdminRoles.Operate))
            return new Refusal(RefusalKind.Command, 0);
        var worst = Refusal.None;
        foreach (var selector in _selectors)
        {
            var refusal = selector.Check(spec, arguments, selected);
            if (refusal.IsNone)
                return refusal;
            if (refusal.Kind > worst.Kind || (refusal.Kind == worst.Kind && refusal.Index > worst.Index))
                worst = refusal;
        }
        return worst;
    }
}
