using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Node.Interfaces.Admin.Access;

/// <summary>Lets a request through to its endpoint when whoever sent it may ask for that.</summary>
internal sealed class AccessGate(IAdminSource source) : IDisposable
{
    public const string TokenHeader = "X-CSRF-Token";

    /// <summary>A node that has just heard of a leader soon knows.</summary>
    private static readonly TimeSpan s_usersPatience = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_lookAgain = TimeSpan.FromMilliseconds(10);

    /// <summary>A node that has found no leader for this long after its start is taken to have no majority.</summary>
    private const long ElectionWaitMs = 5_000;

    public LoginCheck Logins { get; } = new(source.Users);
    public BrowserSessions Sessions { get; } = new(source.Users.Accounts, source.Clock);

    public async Task RunAsync(HttpContext http, AdminRoute route)
    {
        if (route.Needs != AdminRoles.None)
        {
            var caller = await FindAsync(http, route.WorksWithoutMajority)
                ?? throw AdminProblem.NoLogin(http.Request.Method, http.Request.Path);
            http.Features.Set(caller);
            if (caller.Session is { } session)
                CheckToken(http, session);
            CheckRole(http, caller, route.Needs);
            StrangerBound.Release(http);
            if (route.Needs == AdminRoles.Backup)
            {
                await RunWhileAllowedAsync(http, route, caller);
                return;
            }
        }
        await route.Answer(http);
    }

    /// <summary>What a starting node has missed may be that somebody is no user any more.</summary>
    public async Task WaitForUsersAsync(bool worksWithoutMajority, CancellationToken cancellation)
    {
        var began = Stopwatch.GetTimestamp();
        while (!source.Users.IsCurrent)
        {
            if (source.Users.StaleReason is { } reason)
                throw AdminProblem.Later($"{reason}, so its users may be out of date; ask another node");
            if (worksWithoutMajority && (source.Clock.MonotonicMicros / 1000) - source.StartedMs > ElectionWaitMs
                && (await source.ViewAsync(cancellation)).LeaderNode == 0)
                return;
            if (Stopwatch.GetElapsedTime(began) > s_usersPatience)
            {
                throw AdminProblem.Later("this node is starting and has not loaded the cluster's users yet"
                    + (source.Conflict is { } conflict ? $"; critical alert clusterConflict: {conflict.Text}"
                        : $". {OutageAdvice.Text}"));
            }
            await Task.Delay(s_lookAgain, cancellation);
        }
    }

    /// <summary>Who sends the request; null when it does not say, and needed to.</summary>
    public async Task<Caller?> FindAsync(HttpContext http, bool worksWithoutMajority)
    {
        await WaitForUsersAsync(worksWithoutMajority, http.RequestAborted);
        var open = source.Users.Accounts.Open is { } account ? new Caller(account.Name, account.Rights.AdminRoles)
        {
            IsProven = false,
        } : null;
        if (open?.Roles == AdminRoles.All)
            return open;
        var headers = http.Request.Headers;
        if (headers.Authorization.Count > 0)
            return await LogInAsync(http, headers.Authorization.ToString());
        if (headers[ControllerRelay.TicketHeader] is [{ Length: > 0 } ticket])
            return await OfNodeAsync(http, headers[ControllerRelay.Header].ToString(), ticket);
        if (SessionOf(http) is { } session)
            return new Caller(session.Account.Name, session.Account.Rights.AdminRoles) { Session = session };
        return open is { Roles: not AdminRoles.None } ? open : null;
    }

    public BrowserSession? SessionOf(HttpContext http) =>
        http.Request.Cookies[CookieOf(http)] is { } id ? Sessions.Find(id) : null;

    /// <summary>Browsers send the cookies of one port to all ports of a host.</summary>
    public static string CookieOf(HttpContext http) => $"shardstore-{http.Connection.LocalPort}";

    /// <summary>A foreign page may make a browser send its cookie, but cannot know the token.</summary>
    public static void CheckToken(HttpContext http, BrowserSession session)
    {
        if (HttpMethods.IsGet(http.Request.Method) || HttpMethods.IsHead(http.Request.Method))
            return;
        var given = Encoding.UTF8.GetBytes(http.Request.Headers[TokenHeader].ToString());
        if (!CryptographicOperations.FixedTimeEquals(given, Encoding.UTF8.GetBytes(session.Token)))
            throw AdminProblem.NoToken(http.Request.Method, http.Request.Path);
    }

    public void Dispose() => Sessions.Dispose();

    /// <summary>A backup can stream for hours, so it is aborted when its user loses the role.</summary>
    private async Task RunWhileAllowedAsync(HttpContext http, AdminRoute route, Caller caller)
    {
        var accounts = source.Users.Accounts;
        // The server reuses the context for the connection's next request, so a late event must not touch it.
        var gate = new Lock();
        var isOver = false;
        accounts.Changed += Check;
        try
        {
            Check();
            await route.Answer(http);
        }
        finally
        {
            accounts.Changed -= Check;
            lock (gate)
                isOver = true;
        }

        void Check()
        {
            var account = caller.IsProven ? accounts.Find(caller.Name) : accounts.Open;
            lock (gate)
            {
                if (!isOver && (account is not { IsOn: true } || !account.Rights.AdminRoles.HasFlag(route.Needs)))
                    http.Abort();
            }
        }
    }

    private async Task<Caller> LogInAsync(HttpContext http, string header)
    {
        var given = Credentials.Read(header) ?? throw AdminProblem.BadLogin();
        var (account, _) = await Logins.RunAsync(http, given);
        return new Caller(account.Name, account.Rights.AdminRoles);
    }

    /// <summary>What another node has passed on: it is asked for whom.</summary>
    private async Task<Caller> OfNodeAsync(HttpContext http, string name, string ticket)
    {
        var view = await source.ViewAsync(http.RequestAborted);
        var node = view.Nodes.FirstOrDefault(node => node.Name == name);
        var request = ControllerRelay.NameOf(http.Request);
        var user = node is null ? null : await source.AskerAsync(node.Number, ticket, request, http.RequestAborted);
        return user switch
        {
            null => throw AdminProblem.BadTicket(name),
            // What a node asks for itself.
            "" => new Caller(name, AdminRoles.View),
            _ => new Caller(user, source.Users.Accounts.Find(user) is { IsOn: true } account
                ? account.Rights.AdminRoles : AdminRoles.None),
        };
    }

    public void CheckRole(HttpContext http, Caller caller, AdminRoles needed)
    {
        if (caller.Roles.HasFlag(needed))
            return;
        var right = AdminRights.NameOf(needed);
        Logins.Note(http, RefusalKind.Command, right, caller.Name);
        throw AdminProblem.NoRole(
            $"{http.Request.Method} {http.Request.Path}", caller.ShownName, AdminRights.Words(needed).Single(), right);
    }
}
