using System.Net;
using ShardStore.Node;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Network.Tls;
using static ShardStore.Cli.Settings.SettingKinds;

namespace ShardStore.Cli.Settings;

/// <summary>Who may use a node. A password comes from a file alone: others can read a command line.</summary>
public static class AccessSettings
{
    public static readonly Setting<string> PasswordFile = Path("password-file",
        "File that contains the default user's password. It is applied to a new cluster, and at a start after it has "
        + "changed. Use the same password on all nodes.")
        with
    { DefaultWords = "none (no password is required)" };

    public static readonly Setting<string> UsersFile = Path("users-file",
        "Redis ACL file that defines the users of a new cluster. A later start applies the lines that have changed. "
        + "Use the same file on all nodes.")
        with
    { DefaultWords = "none (only the default user exists)" };

    private static readonly Setting<bool> ResetUsers = Flag("reset-users",
        "Recover from a lockout: replace all users of the cluster with those in users-file, or, with only "
        + "password-file, give the default user that password and all permissions. Set it for one start of one node.");

    private static readonly Setting<bool> AuditAccess = Flag("audit-access",
        "Add successful logins, and commands that a user's rules deny, to the audit log.");

    public static IReadOnlyList<Setting> All { get; } = [PasswordFile, UsersFile, ResetUsers, AuditAccess];

    internal static AccessOptions Read(SettingValues values, TlsOptions tls)
    {
        var isRemote = !IPAddress.IsLoopback(values.Get(NodeSettings.AdminListen).Address)
            || (tls is { Listen: { } listen, AuthClients: not TlsDemand.Yes } && !IPAddress.IsLoopback(listen.Address));
        var options = new AccessOptions
        {
            PasswordFile = Given(values, PasswordFile),
            UsersFile = Given(values, UsersFile),
            ResetUsers = values.Get(ResetUsers),
            AuditsAccesses = values.Get(AuditAccess),
            IsPasswordRequired = isRemote && !values.Get(NodeSettings.AllowRemote),
        };
        return options is { ResetUsers: true, PasswordFile: null, UsersFile: null }
            ? throw new UsageException(values.Refusal(ResetUsers, "requires --users-file or --password-file"))
            : options;
    }

    /// <summary>A file of users may leave the default one without a password.</summary>
    internal static bool IsClosed(SettingValues values) => values.TryGet(PasswordFile, out _);

    private static string? Given(SettingValues values, Setting<string> setting) =>
        values.TryGet(setting, out var path) ? System.IO.Path.GetFullPath(path) : null;
}
