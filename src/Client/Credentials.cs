using System.Text.RegularExpressions;

namespace ShardStore.Client;

/// <summary>Keeps passwords out of error messages that repeat an address.</summary>
internal static partial class Credentials
{
    /// <summary>Hides the user and the password of a URL, even of a malformed one, and the password of a connection
    /// string. Paths and other values stay as they are.</summary>
    public static string Hide(string value) => PasswordField().Replace(UserInfo().Replace(value, "$1***@"), "$1***");

    [GeneratedRegex(@"^(\s*[a-z][a-z0-9+.-]*:/+|(?![/.~])(?=.*:)).*@",
        RegexOptions.IgnoreCase | RegexOptions.Singleline | RegexOptions.CultureInvariant)]
    private static partial Regex UserInfo();

    [GeneratedRegex("(password=).+", RegexOptions.IgnoreCase | RegexOptions.Singleline | RegexOptions.CultureInvariant)]
    private static partial Regex PasswordField();
}
