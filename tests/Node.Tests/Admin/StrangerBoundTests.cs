using System.Net.Sockets;
using System.Text;
using ShardStore.Node.Interfaces.Admin.Access;

namespace ShardStore.Node.Tests.Admin;

/// <summary>Connections to the admin API that show no login.</summary>
public sealed class StrangerBoundTests : IAsyncLifetime
{
    private readonly List<TcpClient> _clients = [];
    private UsersBench _bench = null!;

    public async ValueTask InitializeAsync() => _bench = await UsersBench.StartAsync();

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        await _bench.DisposeAsync();
    }

    [Fact]
    public async Task An_address_has_a_bound_of_them_and_room_again_once_one_logs_in()
    {
        for (var i = 0; i < StrangerBound.PerAddressMax; i++)
            Assert.Equal("HTTP/1.1 200 OK", await AskAsync(await ConnectAsync(), "/healthz"));
        Assert.Equal("", await AskAsync(await ConnectAsync(), "/healthz"));
        Assert.Equal("HTTP/1.1 401 Unauthorized", await AskAsync(_clients[0], "/api/v1/nodes"));
        Assert.Equal("", await AskAsync(await ConnectAsync(), "/healthz"));
        Assert.Equal("HTTP/1.1 200 OK", await AskAsync(_clients[0], "/api/v1/nodes", "Bearer viewer.pw"));
        Assert.Equal("HTTP/1.1 200 OK", await AskAsync(await ConnectAsync(), "/healthz"));
    }

    [Fact]
    public async Task Where_no_login_is_needed_nobody_is_a_stranger()
    {
        await _bench.SetAsync("default", "nopass");
        for (var i = 0; i <= StrangerBound.PerAddressMax; i++)
            Assert.Equal("HTTP/1.1 200 OK", await AskAsync(await ConnectAsync(), "/healthz"));
    }

    private async Task<TcpClient> ConnectAsync()
    {
        var client = new TcpClient();
        _clients.Add(client);
        try
        {
            await client.ConnectAsync(_bench.Other.Server.EndPoint);
        }
        catch (SocketException refused) when (refused.SocketErrorCode == SocketError.ConnectionReset)
        {
            // By the server, before it was seen to be open.
            client.Close();
        }
        return client;
    }

    /// <summary>The first line of the answer; empty: the connection was closed instead.</summary>
    private static async Task<string> AskAsync(TcpClient client, string path, string login = "")
    {
        var authorization = login.Length > 0 ? $"Authorization: {login}\r\n" : "";
        if (!client.Connected)
            return "";
        var answer = new byte[65_536];
        var length = 0;
        try
        {
            await client.GetStream().WriteAsync(
                Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: localhost\r\n{authorization}\r\n"));
            do
            {
                var count = await client.GetStream().ReadAsync(answer.AsMemory(length));
                if (count == 0)
                    return "";
                length += count;
            }
            // Small answers come as one chunk, or with their length.
            while (!IsWhole(Encoding.UTF8.GetString(answer, 0, length)));
        }
        catch (IOException)
        {
            return "";
        }
        return Encoding.UTF8.GetString(answer, 0, length).Split("\r\n")[0];
    }

    private static bool IsWhole(string answer)
    {
        var head = answer.IndexOf("\r\n\r\n", StringComparison.Ordinal);
        if (head < 0)
            return false;
        var field = answer[..head].Split("\r\n").FirstOrDefault(
            line => line.StartsWith("Content-Length: ", StringComparison.OrdinalIgnoreCase));
        return field is null ? answer.EndsWith("0\r\n\r\n", StringComparison.Ordinal)
            : answer.Length - head - 4 >= int.Parse(field["Content-Length: ".Length..]);
    }
}
