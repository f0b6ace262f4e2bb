using System.Net;
using System.Net.Sockets;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Sends the node's own admin port its first request. ASP.NET Core builds its routes and compiles much of its
/// code for that request, in one burst of CPU, which a backup would otherwise cause on all nodes at once.</summary>
internal static class AdminWarmUp
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);
    private static readonly byte[] s_request = [.. "GET /healthz HTTP/1.0\r\n\r\n"u8];

    /// <summary>Returns the reply, or nothing if the port is closed or silent.</summary>
    public static async Task<string> RunAsync(IPEndPoint bound, CancellationToken stop)
    {
        var address = bound.Address.Equals(IPAddress.Any) ? IPAddress.Loopback
            : bound.Address.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback
            : bound.Address;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(s_timeout);
        try
        {
            using var client = new TcpClient(address.AddressFamily);
            await client.ConnectAsync(address, bound.Port, deadline.Token);
            await client.GetStream().WriteAsync(s_request, deadline.Token);
            using var reader = new StreamReader(client.GetStream());
            return await reader.ReadToEndAsync(deadline.Token);
        }
        catch (Exception failure) when (failure is SocketException or IOException or OperationCanceledException)
        {
            // The first real request then does the same work, so the failure needs no report and no retry.
            return "";
        }
    }
}
