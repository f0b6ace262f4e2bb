using System.Net;
using System.Net.Sockets;
using System.Text;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Tests.Commands;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Server;

/// <summary>How a node that stops ends its clients' connections.</summary>
public sealed class ClosingTests
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    /// <summary>The drain time never ends in these tests, so a stop completes only because its clients are done.
    /// </summary>
    private static readonly TimeSpan s_endless = TimeSpan.FromHours(1);

    [Fact]
    public async Task Requests_that_have_arrived_but_not_started_are_answered()
    {
        var router = new HoldingRouter();
        await using var cluster = LocalCluster.Start(router: router, limits: new() { RequestsInFlightMax = 2 });
        using var client = await cluster.ConnectAsync();
        string[] keys = ["a", "b", "c", "d", "e"];
        client.SendRaw(string.Concat(keys.Select(key => $"get {key}\r\n")));
        var first = router.Take();

        var closing = cluster.Server.State.Connections.CloseAsync(s_endless);
        HoldingRouter.Echo(first);
        foreach (var _ in keys[1..])
            HoldingRouter.Echo(router.Take());

        Assert.All(keys, key => Assert.Equal($"\"{key}\"", client.Read()));
        Assert.Equal("closed", client.Read());
        await closing.WaitAsync(s_patience);
    }

    [Fact]
    public async Task A_client_that_sends_a_whole_pipeline_before_it_reads_gets_its_replies_and_no_reset()
    {
        var router = new HoldingRouter();
        await using var cluster = LocalCluster.Start(router: router);
        using var client = await cluster.ConnectAsync();
        client.SendRaw("get a\r\n");
        var started = router.Take();

        foreach (var connection in cluster.Server.State.Connections.Open)
            connection.CutInput();
        // This exceeds the buffers of both sockets, so it ends only if the node discards it.
        var rest = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("incr b\r\n", 2 << 20)));
        await Task.Run(() => client.SendRaw(rest)).WaitAsync(s_patience);
        HoldingRouter.Echo(started);

        Assert.Equal("\"a\" closed", $"{client.Read()} {client.Read()}");
    }

    [Fact]
    public async Task Unread_input_does_not_destroy_the_output_that_the_kernel_has_yet_to_send()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 32 * 1024 };
        await client.ConnectAsync(listener.LocalEndpoint);
        var server = await listener.AcceptSocketAsync();
        (server.Blocking, server.SendBufferSize) = (false, 128 * 1024);
        client.Send("unread"u8);
        Assert.True(server.Poll(s_patience, SelectMode.SelectRead));
        var sent = server.Send(new byte[1 << 20], SocketFlags.None, out _);

        var closing = LingeringClose.RunAsync(server, idle: TimeSpan.FromHours(1));

        using var received = new MemoryStream();
        await using (var stream = new NetworkStream(client, ownsSocket: true))
            await stream.CopyToAsync(received);
        Assert.Equal(sent, received.Length);
        await closing;
    }

    [Fact]
    public async Task An_idle_client_does_not_delay_the_close()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = await RespClient.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        var server = await listener.AcceptSocketAsync();
        server.Blocking = false;

        Assert.True(LingeringClose.RunAsync(server, idle: TimeSpan.FromSeconds(1)).IsCompletedSuccessfully);
        Assert.Equal("closed", client.Read());
    }
}
