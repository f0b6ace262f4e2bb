using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;

namespace ShardStore.Node.Interfaces.Users;

/// <summary>Checks passwords beside the loops, a few at a time. One that was right is known from then on by a keyed
/// hash in memory, so that the clients of a service that all connect again at once do not wait for each other.
/// </summary>
internal sealed class PasswordDesk(TimeProvider time)
{
    private const int KnownMax = 10_000;

    /// <summary>Half of the cores stay with requests.</summary>
    private readonly TaskScheduler _few = new ConcurrentExclusiveSchedulerPair(
        TaskScheduler.Default, Math.Max(1, Environment.ProcessorCount / 2)).ConcurrentScheduler;

    private readonly ConcurrentDictionary<string, byte[]> _known = new(StringComparer.Ordinal);
    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private readonly LoginThrottle _throttle = new(time);

    /// <summary>True for a password that was found right before; false says nothing. Takes a few microseconds.
    /// </summary>
    public bool Knows(User user, byte[] sha256, string address) => !_throttle.IsBlocked(address) && Knows(user, sha256);

    /// <summary>Null when the password is right; else the error to answer.</summary>
    /// <param name="name">The user name that was given.</param>
    /// <param name="user">Null: does not exist, which must not show.</param>
    /// <param name="sha256">Of the password that was given.</param>
    /// <param name="address">Who tries.</param>
    public Task<string?> CheckAsync(string name, User? user, byte[] sha256, string address) =>
        _throttle.CheckAsync(address, AttemptOf(name, user, sha256), () => RunAsync(() => IsRight(user, sha256)));

    /// <summary>Does what takes long for a password in its turn.</summary>
    public Task<T> RunAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.DenyChildAttach, _few);

    /// <summary>Includes the user's stored passwords, so that a wrong password is checked again once they change.
    /// </summary>
    private string AttemptOf(string name, User? user, byte[] sha256)
    {
        var context = Encoding.Latin1.GetBytes(
            $"{user?.NeedsNoPassword} {string.Join(',', user?.Passwords ?? [])} {name}");
        return Convert.ToHexString(HMACSHA256.HashData(_key, (byte[])[.. sha256, .. context]));
    }

    private bool Knows(User user, byte[] sha256)
    {
        Span<byte> proof = stackalloc byte[32];
        HMACSHA256.HashData(_key, sha256, proof);
        var isKnown = false;
        foreach (var password in user.Passwords)
        {
            if (_known.TryGetValue(password.Hash, out var known))
                isKnown |= CryptographicOperations.FixedTimeEquals(known, proof);
        }
        return isKnown;
    }

    private bool IsRight(User? user, byte[] sha256)
    {
        // Another connection may have proven the same meanwhile.
        if (user is { NeedsNoPassword: true } || (user is not null && Knows(user, sha256)))
            return true;
        if (user is null || user.Passwords.IsEmpty)
            StoredPassword.Pretend(sha256);
        StoredPassword? given = null;
        StoredPassword? found = null;
        foreach (var password in user?.Passwords ?? [])
        {
            // All have one salt but those that were brought from elsewhere.
            if (given?.Salt != password.Salt || given.Iterations != password.Iterations)
                given = StoredPassword.Of(sha256, password);
            found = password.IsSame(given) ? password : found;
        }
        if (found is null)
            return false;
        if (_known.Count >= KnownMax)
            _known.Clear();
        _known[found.Hash] = HMACSHA256.HashData(_key, sha256);
        return true;
    }
}
