using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Tests.Commands;

namespace ShardStore.Node.Tests.Users;

/// <summary>What a node takes from clients that have not logged in.</summary>
public sealed class StrangerTests
{
    private const int KiB = 1024;

    [Theory]
    [InlineData("*11\r\n", "-ERR Protocol error: unauthenticated multibulk length")]
    [InlineData("*2\r\n$4\r\nauth\r\n$16384\r\n", "-ERR Protocol error: unauthenticated bulk length")]
    [InlineData("*3\r\n$4\r\nauth\r\n$16381\r\n", "-ERR Protocol error: unauthenticated bulk length")]
    public async Task Large_requests_end_the_connection(string start, string error)
    {
        await using var cluster = LocalCluster.Start(password: "secret");
        using var client = await cluster.ConnectAsync();
        client.SendRaw(start);
        Assert.Equal(error, client.Read());
        Assert.Equal("closed", client.Read());
    }

    [Fact]
    public async Task A_line_without_end_ends_the_connection()
    {
        await using var cluster = LocalCluster.Start(password: "secret");
        using var client = await cluster.ConnectAsync();
        client.SendRaw(new string('x', 17 * KiB));
        Assert.Equal("-ERR Protocol error: too big inline request", client.Read());
    }

    [Fact]
    public async Task Who_reads_nothing_is_not_read_from_beyond_a_megabyte()
    {
        await using var cluster = LocalCluster.Start(password: "secret");
        using var client = await cluster.ConnectAsync();
        client.Socket.ReceiveBufferSize = 4 * KiB;
        // Each is answered with its name: as many bytes come back as go in.
        var requests = string.Concat(Enumerable.Repeat(new string('x', 100) + "\r\n", 1000));
        client.Socket.Blocking = false;
        var sent = 0L;
        var accepted = true;
        while (accepted && sent < 200L * KiB * KiB)
        {
            accepted = client.Socket.Poll(TimeSpan.FromSeconds(1), System.Net.Sockets.SelectMode.SelectWrite);
            if (accepted)
                sent += client.Socket.Send(System.Text.Encoding.ASCII.GetBytes(requests));
        }
        Assert.False(accepted);
        Assert.InRange(cluster.Server.State.Memory.Bytes, 1, 2L * KiB * KiB);
    }

    [Fact]
    public async Task An_address_has_a_bound_of_them_and_room_again_once_one_logs_in()
    {
        await using var cluster = LocalCluster.Start(
            password: "secret", limits: new ServerLimits { StrangersMax = 2 });
        using var first = await cluster.ConnectAsync();
        using var second = await cluster.ConnectAsync();
        Assert.StartsWith("-NOAUTH", first.Call("ping") + second.Call("ping"));
        using var third = await cluster.ConnectAsync();
        Assert.Equal("-" + Resp.RespErrorText.MaxClients, third.Read());
        Assert.Equal("+OK", first.Call("auth secret"));
        using var fourth = await cluster.ConnectAsync();
        Assert.StartsWith("-NOAUTH", fourth.Call("ping"));
        Assert.Equal("+OK", second.Call("quit"));
        Assert.Equal("closed", second.Read());
        using var fifth = await cluster.ConnectAsync();
        Assert.Equal("+OK", fifth.Call("auth secret"));
    }
}
