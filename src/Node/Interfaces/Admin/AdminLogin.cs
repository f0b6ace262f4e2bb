using System.Net.Http.Headers;
using System.Text;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>As whom this process logs in at admin ports: one process talks to one cluster. The password comes from a
/// file alone: others can read a command line.</summary>
public static class AdminLogin
{
    private static string? s_user = Environment.GetEnvironmentVariable("SHARDSTORE_USER");
    private static string? s_passwordFile = Environment.GetEnvironmentVariable("SHARDSTORE_PASSWORD_FILE");

    /// <summary>Null or empty: the default user.</summary>
    public static string? User
    {
        get => Volatile.Read(ref s_user);
        set => Volatile.Write(ref s_user, value);
    }

    /// <summary>Null or empty: no login.</summary>
    public static string? PasswordFile
    {
        get => Volatile.Read(ref s_passwordFile);
        set => Volatile.Write(ref s_passwordFile, value);
    }

    /// <summary>Null: no login. The file is read each time, and so may change.</summary>
    /// <exception cref="AdminProblemException">The file cannot be read.</exception>
    internal static (string User, string Password)? Read() => PasswordFile is { Length: > 0 } path
        ? (User is { Length: > 0 } name ? name : Users.User.DefaultName, Password(path)) : null;

    /// <summary>What a request says about its sender; null: nothing, or it would cross a network in plain text.
    /// </summary>
    internal static AuthenticationHeaderValue? HeaderFor(Uri node) => IsSafe(node) && Read() is var (user, password)
        ? new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"))) : null;

    /// <summary>What to do about a node that asks for a login.</summary>
    internal static string HelpFor(Uri node, string refusal)
    {
        if (PasswordFile is not { Length: > 0 })
        {
            return $"{node} needs a login; specify a password file with --password-file FILE or "
                + "SHARDSTORE_PASSWORD_FILE, and a user other than default with --user NAME or SHARDSTORE_USER";
        }
        return IsSafe(node) ? refusal : $"{node} needs a login, but passwords are not sent to other machines without "
            + "encryption; start the node with --tls-admin";
    }

    /// <summary>Others could read a password on its way to another machine.</summary>
    private static bool IsSafe(Uri node) => node.Scheme == Uri.UriSchemeHttps || node.IsLoopback;

    private static string Password(string path)
    {
        try
        {
            return File.ReadAllText(path).TrimEnd('\r', '\n');
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new AdminProblemException($"--password-file '{path}': {failure.Message}");
        }
    }
}
