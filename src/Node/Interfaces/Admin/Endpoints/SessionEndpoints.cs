using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using ShardStore.Node.Interfaces.Admin.Access;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Node.Interfaces.Admin.Endpoints;

/// <summary>Pages log in with a name and a password, and are known by a cookie from then on.</summary>
internal sealed class SessionEndpoints(AccessGate gate)
{
    private const int BodyBytesMax = 16 << 10;

    public async Task GetAsync(HttpContext http) => await WriteAsync(http, await TryFindAsync(http));

    public async Task LogInAsync(HttpContext http)
    {
        await gate.WaitForUsersAsync(worksWithoutMajority: true, http.RequestAborted);
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } limit)
            limit.MaxRequestBodySize = BodyBytesMax;
        var given = await AdminContext.BodyAsync(http, AdminJson.Default.SessionRequest);
        if (given.User is null || given.Password is null)
            throw AdminProblem.BadBody("user, password: must be strings");
        var (account, proven) = await gate.Logins.RunAsync(http, Credentials.Of(given.User, given.Password));
        if (gate.SessionOf(http) is { } earlier)
            gate.Sessions.End(earlier);
        var session = gate.Sessions.Begin(account, proven);
        http.Response.Cookies.Append(
            AccessGate.CookieOf(http), session.Id, CookieOf(http, BrowserSessions.Lifetime));
        await WriteAsync(http, new Caller(account.Name, account.Rights.AdminRoles) { Session = session });
    }

    public Task LogOutAsync(HttpContext http)
    {
        if (gate.SessionOf(http) is { } session)
        {
            AccessGate.CheckToken(http, session);
            gate.Sessions.End(session);
        }
        http.Response.Cookies.Append(AccessGate.CookieOf(http), "", CookieOf(http, TimeSpan.Zero));
        http.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }

    /// <summary>Null: not logged in, whatever the request says.</summary>
    private async Task<Caller?> TryFindAsync(HttpContext http)
    {
        try
        {
            return await gate.FindAsync(http, worksWithoutMajority: true);
        }
        catch (AdminProblem refused) when (refused.View.Status == StatusCodes.Status401Unauthorized)
        {
            return null;
        }
    }

    private static CookieOptions CookieOf(HttpContext http, TimeSpan lifetime) => new()
    {
        HttpOnly = true,
        SameSite = SameSiteMode.Strict,
        Path = "/",
        Secure = http.Request.IsHttps,
        MaxAge = lifetime,
    };

    private static Task WriteAsync(HttpContext http, Caller? caller)
    {
        var view = new SessionView
        {
            User = caller?.ShownName,
            Roles = [.. AdminRights.Words(caller?.Roles ?? AdminRoles.None)],
            Csrf = caller?.Session?.Token,
            NeedsLogin = caller is null,
        };
        return AdminContext.WriteAsync(http, view, AdminJson.Default.SessionView);
    }
}
