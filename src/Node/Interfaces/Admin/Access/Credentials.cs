using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Node.Interfaces.Admin.Access;

/// <summary>What somebody says of himself; of the password only what it is compared by.</summary>
/// <param name="Name">Of the user, a character a byte, as accounts have it.</param>
/// <param name="Sha256">Of the password.</param>
internal sealed record Credentials(string Name, byte[] Sha256)
{
    public static Credentials Of(string user, string password) =>
        Of(Encoding.UTF8.GetBytes(user), Encoding.UTF8.GetBytes(password));

    /// <summary>Reads the header Authorization: Basic, or Bearer with USER.PASSWORD. Null when it is neither.</summary>
    public static Credentials? Read(string? header)
    {
        if (!AuthenticationHeaderValue.TryParse(header, out var given) || given.Parameter is not { } parameter)
            return null;
        var isToken = given.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase);
        if (!isToken && !given.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase))
            return null;
        ReadOnlySpan<byte> text = isToken ? Encoding.UTF8.GetBytes(parameter) : FromBase64(parameter);
        // The name may have dots; a password made by ACL GENPASS has none.
        var end = isToken ? text.LastIndexOf((byte)'.') : text.IndexOf((byte)':');
        return end < 0 ? null : Of(text[..end], text[(end + 1)..]);
    }

    /// <summary>Who gives a password alone is the default user, as with AUTH.</summary>
    private static Credentials Of(ReadOnlySpan<byte> user, ReadOnlySpan<byte> password) =>
        new(user.IsEmpty ? User.DefaultName : Encoding.Latin1.GetString(user), SHA256.HashData(password));

    private static ReadOnlySpan<byte> FromBase64(string text)
    {
        var bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text, bytes, out var count) ? bytes.AsSpan(0, count) : [];
    }
}
