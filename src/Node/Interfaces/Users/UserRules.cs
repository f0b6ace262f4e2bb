using System.Security.Cryptography;
using System.Text;
using ShardStore.Engine;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>Reads the rules that ACL SETUSER and ACL files have, in Redis' grammar and with its errors. One with a
/// password takes long: not for a loop.</summary>
internal static class UserRules
{
    /// <summary>A login tries them all.</summary>
    public const int PasswordsMax = 64;

    private const string NotAHash =
        "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters";
    private const string NoSuchPassword = "The password you are trying to remove from the user does not exist";

    /// <summary>The user after all of the words, or null and the error. The user's first password gets the salt of
    /// <paramref name="saltOf"/>, or a random one.</summary>
    public static User? Apply(
        User user, IEnumerable<string> words, CommandTable? known, out string? error, StoredPassword? saltOf = null)
    {
        if (!TryMerge(words, out var merged, out error))
            return null;
        foreach (var word in merged)
        {
            error = Apply(ref user, word, known, saltOf);
            if (error is null)
                continue;
            error = $"Error in ACL SETUSER modifier '{Shown(word)}': {error}";
            return null;
        }
        return user;
    }

    /// <summary>What <see cref="User.TellRules"/> has written, perhaps in another release.</summary>
    public static User Read(string name, string rules) =>
        Apply(new User(name), rules.Split(' ', StringSplitOptions.RemoveEmptyEntries), known: null, out _)
            ?? new User(name);

    /// <summary>A selector may come in several words, from one that begins with a parenthesis to one that ends so.
    /// </summary>
    private static bool TryMerge(IEnumerable<string> words, out List<string> merged, out string? error)
    {
        merged = [];
        error = null;
        string? open = null;
        foreach (var word in words)
        {
            var whole = open is null ? word : $"{open} {word}";
            open = whole.StartsWith('(') && !whole.EndsWith(')') ? whole : null;
            if (open is null)
                merged.Add(whole);
        }
        if (open is not null)
            error = $"Unmatched parenthesis in acl selector starting at '{Shown(open.Split(' ')[0])}'.";
        return open is null;
    }

    private static string? Apply(ref User user, string word, CommandTable? known, StoredPassword? saltOf)
    {
        switch (word.ToLowerInvariant())
        {
            case "on" or "off":
                user = user with { IsOn = word.Length == 2 };
                return null;
            case "nopass":
                user = user with { NeedsNoPassword = true, Passwords = [] };
                return null;
            case "resetpass":
                user = user with { NeedsNoPassword = false, Passwords = [] };
                return null;
            case "clearselectors":
                user = user with { Selectors = [] };
                return null;
            case "reset":
                user = new User(user.Name);
                return null;
            // What RESTORE is given is always checked.
            case "sanitize-payload" or "skip-sanitize-payload":
                return null;
        }
        switch (word.Length == 0 ? ' ' : word[0])
        {
            case '>':
                return AddPassword(ref user, Sha256(word[1..]), saltOf);
            case '<':
                return RemovePassword(ref user, IsOf(Sha256(word[1..])));
            // As ACL GETUSER lists them: who has lost a password can still take it away.
            case '!' when word.StartsWith("!$", StringComparison.Ordinal):
                return StoredPassword.Parse(word[1..]) is { } listed
                    ? RemovePassword(ref user, listed.IsSame) : SelectorRules.Syntax;
            case '#' or '!' when word.Length != 65 || !StoredPassword.IsHex(word[1..]):
                return NotAHash;
            case '#':
                return AddPassword(ref user, Convert.FromHexString(word.AsSpan(1)), saltOf);
            case '!':
                return RemovePassword(ref user, IsOf(Convert.FromHexString(word.AsSpan(1))));
            case '$':
                return StoredPassword.Parse(word) is { } stored ? Add(ref user, stored) : SelectorRules.Syntax;
            case '(':
                return AddSelector(ref user, word, known);
        }
        var root = user.Root;
        var error = SelectorRules.Apply(ref root, word, known);
        user = user with { Root = root };
        return error;
    }

    private static string? AddSelector(ref User user, string word, CommandTable? known)
    {
        var rules = RuleSet.Nothing;
        foreach (var part in word[1..^1].Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            if (SelectorRules.Apply(ref rules, part, known) is { } error)
                return error;
        }
        user = user with { Selectors = user.Selectors.Add(rules) };
        return null;
    }

    private static string? AddPassword(ref User user, byte[] sha256, StoredPassword? saltOf) =>
        Add(ref user, StoredPassword.Of(sha256, user.Passwords.FirstOrDefault() ?? saltOf));

    private static string? Add(ref User user, StoredPassword password)
    {
        if (user.Passwords.Length >= PasswordsMax)
            return $"a user has at most {PasswordsMax} passwords";
        var isKnown = user.Passwords.Any(password.IsSame);
        user = user with
        {
            NeedsNoPassword = false,
            Passwords = isKnown ? user.Passwords : user.Passwords.Add(password),
        };
        return null;
    }

    private static Func<StoredPassword, bool> IsOf(byte[] sha256) => password => password.IsOf(sha256);

    private static string? RemovePassword(ref User user, Func<StoredPassword, bool> isIt)
    {
        if (user.Passwords.FirstOrDefault(isIt) is not { } found)
            return NoSuchPassword;
        user = user with { Passwords = user.Passwords.Remove(found) };
        return null;
    }

    private static byte[] Sha256(string password) => SHA256.HashData(Encoding.Latin1.GetBytes(password));

    /// <summary>No password comes back in an error.</summary>
    private static string Shown(string word) => word switch
    {
        ['>' or '<' or '$', ..] => word[0] + "(password)",
        ['!', '$', ..] => "!(password)",
        // Anything but a stray digit or two is a hash, or a password that was given in its place.
        ['#' or '!', _, _, _, _, ..] => word[0] + "(password)",
        ['(', ..] => "(" + string.Join(' ', word.TrimStart('(').Split(' ').Select(
            part => part.StartsWith('(') ? "(selector)" : Shown(part))),
        _ => word,
    };
}
