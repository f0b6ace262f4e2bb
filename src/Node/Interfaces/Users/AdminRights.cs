using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>Rules about users name the roles of the admin API as if they were subcommands, such as +admin|view, of a
/// command that no client can send.</summary>
internal static class AdminRights
{
    public const CommandCategories Categories = CommandCategories.Admin | CommandCategories.Dangerous;
    private const string Command = "admin";

    private static readonly AdminRoles[] s_each = [AdminRoles.View, AdminRoles.Operate, AdminRoles.Backup];

    /// <summary>Each as rules name it.</summary>
    public static IEnumerable<string> Names => s_each.Select(NameOf);

    public static string NameOf(AdminRoles role) => $"{Command}|{Words(role).Single()}";

    /// <summary>Each of them in one word.</summary>
    public static IEnumerable<string> Words(AdminRoles roles) =>
        s_each.Where(role => roles.HasFlag(role)).Select(role => role.ToString().ToLowerInvariant());

    /// <summary>What a rule is about, without its sign; none where it is about something else.</summary>
    public static AdminRoles Find(string name)
    {
        if (name.StartsWith('@'))
            return (CategoryNames.Find(name[1..]) & Categories) != 0 ? AdminRoles.All : AdminRoles.None;
        return name.Equals(Command, StringComparison.OrdinalIgnoreCase) ? AdminRoles.All
            : s_each.FirstOrDefault(role => name.Equals(NameOf(role), StringComparison.OrdinalIgnoreCase));
    }

    public static AdminRoles Of(RuleSet rules)
    {
        var roles = rules.StartsWithAll ? AdminRoles.All : AdminRoles.None;
        foreach (var rule in rules.Commands)
        {
            var named = Find(rule[1..]);
            roles = rule[0] == '+' ? roles | named : roles & ~named;
        }
        if (roles != AdminRoles.None)
            roles |= AdminRoles.View;
        // A backup contains all databases.
        return rules.HasAllDatabases ? roles : roles & ~AdminRoles.Backup;
    }
}

/// <summary>What a user may do by the admin API.</summary>
[Flags]
public enum AdminRoles
{
    None = 0,

    /// <summary>Read all but the content of shards. The others have it with them.</summary>
    View = 1 << 0,

    /// <summary>Change the cluster: moves, members, policy, models.</summary>
    Operate = 1 << 1,

    /// <summary>Read the content of shards.</summary>
    Backup = 1 << 2,

    All = View | Operate | Backup,
}
