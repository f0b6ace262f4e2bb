using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Node.Interfaces.Admin.Access;

/// <summary>Who sent a request, once that is known.</summary>
/// <param name="Name">Of the user, a character a byte, as accounts have it.</param>
/// <param name="Roles">What the user may do.</param>
internal sealed record Caller(string Name, AdminRoles Roles)
{
    /// <summary>False: the default user, where that needs no password.</summary>
    public bool IsProven { get; init; } = true;

    /// <summary>Of the page that sent the request; null: no page did.</summary>
    public BrowserSession? Session { get; init; }

    /// <summary>The name as people write it.</summary>
    public string ShownName => User.Display(Name);

    /// <summary>Null: the request did not come from outside, or needs no role.</summary>
    public static Caller? Of(HttpContext http) => http.Features.Get<Caller>();
}
