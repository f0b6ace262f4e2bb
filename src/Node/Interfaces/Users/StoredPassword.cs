using System.Globalization;
using System.Security.Cryptography;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>What is kept of a password: a salted slow hash of its SHA-256, which is what ACL files of Redis hold.
/// Written as $pbkdf2-sha256$iterations$salt$hash, with hexadecimal digits.</summary>
internal sealed record StoredPassword(int Iterations, string Salt, string Hash)
{
    private const string Scheme = "pbkdf2-sha256";
    private const int SaltBytes = 16;
    private const int HashBytes = 32;

    /// <summary>About 50 ms of one core.</summary>
    private const int IterationsNow = 100_000;
    private const int IterationsMin = 1_000;
    private const int IterationsMax = 10_000_000;

    /// <summary>A salt with few iterations, for rules that are only validated and never used.</summary>
    public static StoredPassword ForValidation { get; } =
        new(IterationsMin, new string('0', 2 * SaltBytes), new string('0', 2 * HashBytes));

    /// <summary>Takes long. All passwords of a user have one salt, so that trying them takes no longer than one.
    /// </summary>
    public static StoredPassword Of(byte[] sha256, StoredPassword? beside) => beside is null
        ? Make(sha256, IterationsNow, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(SaltBytes)))
        : Make(sha256, beside.Iterations, beside.Salt);

    /// <summary>Takes long; in constant time whatever the password is.</summary>
    public bool IsOf(byte[] sha256) => IsSame(Make(sha256, Iterations, Salt));

    /// <summary>Takes as long as <see cref="IsOf"/> for who does not exist: the time must not tell who does.</summary>
    public static void Pretend(byte[] sha256) => Make(sha256, IterationsNow, new string('0', 2 * SaltBytes));

    public bool IsSame(StoredPassword other) => other.Iterations == Iterations && other.Salt == Salt
        && CryptographicOperations.FixedTimeEquals(
            Convert.FromHexString(Hash), Convert.FromHexString(other.Hash));

    public static StoredPassword? Parse(string text)
    {
        var parts = text.Split('$');
        return parts is ["", Scheme, var count, { Length: 2 * SaltBytes } salt, { Length: 2 * HashBytes } hash]
            && int.TryParse(count, NumberStyles.None, CultureInfo.InvariantCulture, out var iterations)
            && iterations is >= IterationsMin and <= IterationsMax && IsHex(salt) && IsHex(hash)
            ? new StoredPassword(iterations, salt, hash) : null;
    }

    public static bool IsHex(string text) => text.All(char.IsAsciiHexDigitLower);

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"${Scheme}${Iterations}${Salt}${Hash}");

    private static StoredPassword Make(byte[] sha256, int iterations, string salt) => new(
        iterations, salt, Convert.ToHexStringLower(Rfc2898DeriveBytes.Pbkdf2(
            sha256, Convert.FromHexString(salt), iterations, HashAlgorithmName.SHA256, HashBytes)));
}
