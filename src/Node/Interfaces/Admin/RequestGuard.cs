using System.Net;
using System.Net.Mime;
using Microsoft.AspNetCore.Http;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>A web page that an operator happens to visit must not be able to use the API, least of all where that needs
/// no login: a browser names the page's origin with every request that changes something, and cannot send JSON
/// elsewhere without asking first. Tools send no Origin and pass.</summary>
internal sealed class RequestGuard(NodeOptions options)
{
    /// <summary>Only what this node serves, nothing written into the page, and no frame of another.</summary>
    private const string ContentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; "
        + "img-src 'self' data:; connect-src 'self'; font-src 'self'; frame-ancestors 'none'; base-uri 'none'; "
        + "form-action 'self'";

    private readonly string[] _names =
    [
        "localhost", Environment.MachineName, options.Announce.Host, options.PeerAnnounce.Host, .. options.AdminNames,
    ];

    public Task RunAsync(HttpContext http, RequestDelegate next)
    {
        http.Response.Headers.CacheControl = "no-store";
        http.Response.Headers.XContentTypeOptions = "nosniff";
        http.Response.Headers.ContentSecurityPolicy = ContentPolicy;
        http.Response.Headers["Referrer-Policy"] = "no-referrer";
        CheckHost(http.Request);
        if (!HttpMethods.IsGet(http.Request.Method) && !HttpMethods.IsHead(http.Request.Method))
        {
            CheckOrigin(http.Request);
            CheckContentType(http.Request);
        }
        return next(http);
    }

    /// <summary>A page under a foreign name that was made to point here could read all answers as its own. Tools that
    /// name no host are no browsers.</summary>
    private void CheckHost(HttpRequest request)
    {
        if (!request.Host.HasValue || IsOwnName(request.Host.Host))
            return;
        throw new AdminProblem(403, "foreign-host", "Unknown host name",
            $"Host '{request.Host}': is not a name of this node; use an IP address or {options.Announce.Host}, or add "
            + "the name to --admin-names");
    }

    private void CheckOrigin(HttpRequest request)
    {
        if (request.Headers.Origin.Count == 0)
            return;
        var origin = request.Headers.Origin.ToString();
        // The same name is not enough: a foreign name can be made to point here for a moment (DNS rebinding).
        if (origin == $"{request.Scheme}://{request.Host}" && IsOwnName(request.Host.Host))
            return;
        throw new AdminProblem(403, "foreign-origin", "Cross-origin request",
            $"Origin '{origin}': may not change this cluster; only http://{options.AdminListen} may");
    }

    private bool IsOwnName(string host) => IPAddress.TryParse(host.Trim('[', ']'), out _)
        || _names.Contains(host, StringComparer.OrdinalIgnoreCase);

    private static void CheckContentType(HttpRequest request)
    {
        var given = request.ContentType;
        var hasBody = request.ContentLength is > 0 || request.Headers.TransferEncoding.Count > 0;
        if (given is null && !hasBody)
            return;
        if (request.HasJsonContentType())
            return;
        throw new AdminProblem(415, "media-type", "Unsupported content type",
            $"Content-Type '{given}': must be {MediaTypeNames.Application.Json}");
    }
}
