using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Users;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>What `/api` shows: the endpoints, as links where a browser can follow them, and the role that each needs.
/// </summary>
internal static class IndexPage
{
    public static string Of(IEnumerable<AdminRoute> routes)
    {
        var page = new StringBuilder("<!doctype html><html lang=\"en\"><meta charset=\"utf-8\">");
        page.Append("<title>ShardStore</title>");
        page.Append("<h1>API of a ShardStore node</h1><table>");
        foreach (var route in routes)
        {
            var path = WebUtility.HtmlEncode(route.Path);
            var isLink = route.Method == "GET" && !route.Path.Contains('{');
            page.Append("<tr><td>").Append(route.Method).Append("<td>")
                .Append(isLink ? $"<a href=\"{path}\">{path}</a>" : path)
                .Append("<td>").Append(WebUtility.HtmlEncode(route.Help))
                .Append("<td>").AppendJoin(' ', AdminRights.Words(route.Needs)).Append('\n');
        }
        return page.Append("</table></html>\n").ToString();
    }

    public static Task WriteAsync(HttpContext http, string page)
    {
        http.Response.ContentType = "text/html; charset=utf-8";
        return http.Response.WriteAsync(page, http.RequestAborted);
    }
}
