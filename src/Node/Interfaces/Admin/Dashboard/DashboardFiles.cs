using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace ShardStore.Node.Interfaces.Admin.Dashboard;

/// <summary>The dashboard: its pages and the files they ask for, all of them in the program. It reads the same API
/// as everybody else.</summary>
internal static class DashboardFiles
{
    private const string Prefix = "dashboard/";
    private const string Page = "index.html";

    /// <summary>All of these serve the same document, which loads the module that routes.js names.</summary>
    private static readonly string[] s_pagePaths =
    [
        "/", "/nodes/{name?}", "/shards/{id?}", "/balancing", "/workload", "/tenants/{name?}", "/backups", "/events",
        "/changes", "/gains", "/runbook/{alert?}",
    ];

    public static void Map(IEndpointRouteBuilder routes)
    {
        foreach (var resource in typeof(DashboardFiles).Assembly.GetManifestResourceNames())
        {
            if (!resource.StartsWith(Prefix, StringComparison.Ordinal))
                continue;
            var (name, content) = (resource[Prefix.Length..].Replace('\\', '/'), Read(resource));
            foreach (var path in name == Page ? s_pagePaths : [$"/{name}"])
                routes.MapMethods(path, AdminRoutes.Reading, http => WriteAsync(http, TypeOf(name), content));
        }
    }

    private static Task WriteAsync(HttpContext http, string type, byte[] content)
    {
        http.Response.ContentType = type;
        return http.Response.Body.WriteAsync(content, http.RequestAborted).AsTask();
    }

    private static string TypeOf(string name) => Path.GetExtension(name) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".txt" => "text/plain; charset=utf-8",
        var other => throw new InvalidOperationException($"{name}: the dashboard has no files of type '{other}'"),
    };

    private static byte[] Read(string resource)
    {
        using var stream = typeof(DashboardFiles).Assembly.GetManifestResourceStream(resource)!;
        var content = new byte[stream.Length];
        stream.ReadExactly(content);
        return content;
    }
}
