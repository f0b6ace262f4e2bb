using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Admin.Access;

/// <summary>Finds the user whose name and password somebody gives. Wrong ones are slowed down together with those of
/// the client ports, and are in ACL LOG.</summary>
internal sealed class LoginCheck(UserDirectory users)
{
    private const string ErrorPrefix = "ERR ";
    private long _refused;

    /// <summary>Since the start.</summary>
    public long Refused => Interlocked.Read(ref _refused);

    /// <summary>The account, and its user as the password was checked.</summary>
    /// <exception cref="AdminProblem">Says the same of all that is wrong: nobody learns which names there are.
    /// </exception>
    public async Task<(Account Account, User Proven)> RunAsync(HttpContext http, Credentials given)
    {
        var account = users.Accounts.Find(given.Name) is { IsOn: true } found ? found : null;
        var address = AddressOf(http);
        if (account?.User is { } known && (known.NeedsNoPassword || users.Desk.Knows(known, given.Sha256, address)))
            return Admit(http, account, known);
        User? user;
        string? error;
        do
        {
            user = account?.User;
            error = await users.Desk.CheckAsync(given.Name, user, given.Sha256, address);
        }
        // What was checked may have changed meanwhile.
        while (!ReferenceEquals(user, account?.User));
        if (error is null && user!.IsOn)
            return Admit(http, account!, user);
        Interlocked.Increment(ref _refused);
        users.Audit.RecordFailedLogin(users.Accounts.Find(given.Name), RequestAudit.AddressOf(http), "admin port");
        Note(http, RefusalKind.Login, "auth", given.Name);
        throw error switch
        {
            null or RespErrorText.WrongPassword => AdminProblem.WrongLogin(User.Display(given.Name)),
            LoginThrottle.Busy => AdminProblem.Later(error[ErrorPrefix.Length..]),
            _ => AdminProblem.TooManyLogins(error[ErrorPrefix.Length..]),
        };
    }

    /// <summary>For ACL LOG and the audit log.</summary>
    public void Note(HttpContext http, RefusalKind kind, string about, string user)
    {
        var connection = http.Connection;
        if (kind != RefusalKind.Login)
            users.Audit.RecordDenial(user, RequestAudit.AddressOf(http), kind, about);
        users.Log.Add(kind, "toplevel", about, user, () =>
            $"addr={connection.RemoteIpAddress}:{connection.RemotePort} "
            + $"laddr={connection.LocalIpAddress}:{connection.LocalPort} name=admin-api");
    }

    private (Account, User) Admit(HttpContext http, Account account, User proven)
    {
        users.Audit.RecordLogin(account, RequestAudit.AddressOf(http), "admin port");
        return (account, proven);
    }

    /// <summary>Written as for the client ports, so that both count the same tries.</summary>
    private static string AddressOf(HttpContext http) => http.Connection.RemoteIpAddress?.ToString() ?? "?";
}
