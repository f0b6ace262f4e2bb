using System.Security.Cryptography;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Interfaces.Admin.Access;

/// <summary>The pages that have logged in at this node; it forgets them when it ends. Any thread.</summary>
internal sealed class BrowserSessions : IDisposable
{
    public static readonly TimeSpan Lifetime = TimeSpan.FromHours(12);

    /// <summary>The oldest goes for the next.</summary>
    public const int CountMax = 1_000;

    private const int SecretDigits = 64;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, BrowserSession> _byId = new(StringComparer.Ordinal);
    private readonly Accounts _accounts;
    private readonly IClock _clock;

    public BrowserSessions(Accounts accounts, IClock clock)
    {
        (_accounts, _clock) = (accounts, clock);
        accounts.Changed += Forget;
    }

    private long NowMs => _clock.MonotonicMicros / 1000;

    /// <param name="account">Who has logged in.</param>
    /// <param name="proven">The same as the password was checked.</param>
    public BrowserSession Begin(Account account, User proven)
    {
        var endsMs = NowMs + (long)Lifetime.TotalMilliseconds;
        var session = new BrowserSession(NewSecret(), NewSecret(), account, endsMs) { Since = proven };
        lock (_gate)
        {
            if (_byId.Count >= CountMax)
                _byId.Remove(_byId.Values.MinBy(known => known.EndsMs)!.Id);
            _byId.Add(session.Id, session);
        }
        return session;
    }

    public BrowserSession? Find(string id)
    {
        lock (_gate)
        {
            return _byId.GetValueOrDefault(id) is { IsProven: true } session && session.EndsMs > NowMs ? session : null;
        }
    }

    public void End(BrowserSession session)
    {
        lock (_gate)
            _byId.Remove(session.Id);
    }

    public void Dispose() => _accounts.Changed -= Forget;

    /// <summary>At once: a user that is switched on again has no page that is logged in.</summary>
    private void Forget()
    {
        lock (_gate)
        {
            foreach (var (id, session) in _byId)
            {
                if (!session.IsProven || session.EndsMs <= NowMs)
                    _byId.Remove(id);
            }
        }
    }

    private static string NewSecret() => RandomNumberGenerator.GetHexString(SecretDigits, lowercase: true);
}

/// <summary>A page that has logged in.</summary>
/// <param name="Id">In the cookie, which the page itself cannot read.</param>
/// <param name="Token">What the page sends with each change: a foreign page has no way to know it.</param>
/// <param name="Account">Who it acts for.</param>
/// <param name="EndsMs">On the monotonic clock.</param>
internal sealed record BrowserSession(string Id, string Token, Account Account, long EndsMs)
{
    /// <summary>The user as the password was checked.</summary>
    public required User Since { get; init; }

    /// <summary>False once the user is deleted or switched off, or has other passwords.</summary>
    public bool IsProven => Account.User is { IsOn: true } now && now.NeedsNoPassword == Since.NeedsNoPassword
        && now.Passwords.SequenceEqual(Since.Passwords);
}
