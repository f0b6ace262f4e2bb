using System.Net;
using Microsoft.AspNetCore.Http;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Interfaces.Admin.Access;

/// <summary>Records the requests that change the cluster or export its data, without their queries and bodies.
/// </summary>
internal sealed class RequestAudit(AuditLog log, AccessGate gate)
{
    public async Task RunAsync(HttpContext http, AdminRoute route)
    {
        var isChange = route is { Needs: AdminRoles.Operate, Method: not "GET" };
        if (!isChange && route is not { Needs: AdminRoles.Backup, Method: "GET" })
        {
            await gate.RunAsync(http, route);
            return;
        }
        int? status = null;
        try
        {
            await gate.RunAsync(http, route);
            status = http.Response.StatusCode;
        }
        catch (AdminProblem problem)
        {
            status = problem.View.Status;
            throw;
        }
        finally
        {
            var entry = new AuditEntry(
                Caller.Of(http)?.Name, AddressOf(http), $"{route.Method} {route.Path}",
                string.Join(' ', http.Request.RouteValues.Values), isChange);
            if (status < 400)
                log.Record(entry, AuditOutcome.Ok);
            else if (Caller.Of(http) is null || status == StatusCodes.Status403Forbidden)
                log.Record(entry, AuditOutcome.Denied, $"{status}");
            else
                log.Record(entry, AuditOutcome.Failed, $"{status}");
        }
    }

    public static string AddressOf(HttpContext http) => http.Connection.RemoteIpAddress is { } address
        ? $"{DualStack.Unmapped(new IPEndPoint(address, http.Connection.RemotePort))}" : "?:0";
}
