using System.Net.Sockets;
using System.Text;
using ShardStore.Node.Interfaces.Server;
using ShardStore.Node.Tests.Commands;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Server;

public sealed class ClientBudgetTests
{
    private const int KiB = 1 << 10;
    private const string Overloaded = "-SHARDSTORE.OVERLOADED";

    private static readonly string s_long = new('x', 60_000);

    [Theory]
    [InlineData("multi", "set k LONG")]
    [InlineData("multi", "del MANY")]
    [InlineData("ping", "watch #LONG")]
    [InlineData("ping", "watch MANY")]
    [InlineData("hello 3", "subscribe #LONG")]
    [InlineData("hello 3", "psubscribe #LONG")]
    [InlineData("hello 3", "ssubscribe {k}#LONG")]
    [InlineData("hello 3", "client tracking on bcast prefix #LONG")]
    [InlineData("ping", "blpop MANY 0")]
    [InlineData("ping", "blpop LONG 0")]
    [InlineData("client setinfo lib-name LONG", "client setname LONG")]
    [InlineData("client setinfo lib-ver LONG", "hello 3 setname LONG")]
    public async Task State_beyond_the_budget_is_refused_and_a_closed_connection_returns_all(string first, string more)
    {
        await using var cluster = LocalCluster.Start(limits: new ServerLimits { AllStateBytesMax = 200 * KiB });
        var memory = cluster.Server.State.Memory;
        using (var client = await cluster.ConnectAsync())
        {
            Assert.NotEqual('-', client.Call(Expand(first, 0))[0]);
            var refusal = Enumerable.Range(0, 20).Select(i => client.Call(Expand(more, i)))
                .FirstOrDefault(reply => reply[0] == '-');
            Assert.StartsWith(Overloaded, refusal, StringComparison.Ordinal);
            Assert.InRange(memory.State.Bytes, 0, 200 * KiB);
        }
        await UntilAsync(() => (memory.Bytes, memory.State.Bytes, memory.Buffers.Bytes) == (0, 0, 0), memory);
    }

    [Fact]
    public async Task A_refused_transaction_is_freed_at_once_and_aborted()
    {
        await using var cluster = LocalCluster.Start(limits: new ServerLimits { AllStateBytesMax = 100 * KiB });
        using var client = await cluster.ConnectAsync();
        var replies = client.Pipeline("multi", $"set k {s_long}", $"set k {s_long}", $"set k {s_long}");
        Assert.Equal(["+OK", "+QUEUED", Overloaded, "+QUEUED"], replies.Select(reply => reply.Split(' ')[0]));
        var memory = cluster.Server.State.Memory;
        await UntilAsync(() => memory.State.Bytes == 0, memory);
        Assert.StartsWith("-EXECABORT", client.Call("exec"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_modest_client_takes_its_room_from_a_much_larger_one()
    {
        await using var cluster = LocalCluster.Start(limits: new ServerLimits { AllStateBytesMax = 1024 * KiB });
        using var large = await cluster.ConnectAsync();
        using var modest = await cluster.ConnectAsync();
        Assert.Equal("+QUEUED", large.Pipeline(["multi", .. Enumerable.Repeat($"set k {s_long}", 16)])[^1]);
        Assert.Equal("[+OK, +OK]", modest.Pipeline("multi", $"set k {s_long}", $"set k {s_long}", "exec")[^1]);
        Assert.Equal("closed", large.Read());
        Assert.Equal(1, cluster.Server.State.Memory.EvictedCount);
    }

    [Fact]
    public async Task An_idle_connection_keeps_nothing_of_its_pipelines_and_transactions()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        var memory = cluster.Server.State.Memory;
        client.Pipeline(["multi", $"set k {s_long}", "exec", "get k", .. Enumerable.Repeat("incr n", 1000)]);
        await UntilAsync(() => (memory.Bytes, memory.State.Bytes, memory.Buffers.Bytes) == (0, 0, 0), memory);
        Assert.Equal(":2000", client.Pipeline(Enumerable.Repeat("incr n", 1000))[^1]);
    }

    [Fact]
    public async Task Spare_memory_is_dropped_instead_of_closing_a_connection()
    {
        await using var cluster = LocalCluster.Start(limits: new ServerLimits { AllBufferBytesMax = 1024 * KiB });
        var clients = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => cluster.ConnectAsync()));
        foreach (var client in clients)
            Assert.Equal("nil", client.Pipeline(Enumerable.Repeat("get k", 500))[^1]);
        Assert.All(clients, client => Assert.Equal("+PONG", client.Call("ping")));
        Array.ForEach(clients, client => client.Dispose());
    }

    [Fact]
    public async Task Clients_that_stop_within_a_request_are_closed_when_their_buffers_exceed_the_budget()
    {
        await using var cluster = LocalCluster.Start(limits: new ServerLimits { AllBufferBytesMax = 4096 * KiB });
        var memory = cluster.Server.State.Memory;
        var clients = await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => cluster.ConnectAsync()));
        foreach (var client in clients)
            client.SendRaw($"*2\r\n$4\r\necho\r\n$900000\r\n{s_long}{s_long}{s_long}");
        await UntilAsync(() => memory.EvictedCount >= 5, memory);
        using var other = await cluster.ConnectAsync();
        Assert.Equal("+OK", other.Call($"set k {s_long}"));
        Array.ForEach(clients, client => client.Dispose());
    }

    [Fact]
    public async Task Clients_that_send_more_than_the_budget_at_once_wait_instead_of_being_closed()
    {
        var limits = new ServerLimits
        {
            AllHeldBytesMax = 8 << 20,
            AllBufferBytesMax = 12 << 20,
            CrowdedSendSecondsMax = 600,
        };
        await using var cluster = LocalCluster.Start(limits: limits);
        var memory = cluster.Server.State.Memory;
        var clients = await Task.WhenAll(Enumerable.Range(0, 14).Select(_ => cluster.ConnectAsync()));
        foreach (var client in clients)
        {
            var before = memory.Bytes;
            client.SendRaw($"*3\r\n$3\r\nset\r\n$1\r\nk\r\n$900000\r\n{s_long}");
            await UntilAsync(() => memory.Bytes > before, memory);
        }
        // Without the last bytes, no request completes, so those that fit use up the memory.
        var sends = clients.Select(client => client.Socket.SendAsync(new byte[840_000], SocketFlags.None)).ToList();
        await UntilAsync(() => memory.IsCrowded, memory);
        var replies = await Task.WhenAll(clients.Zip(sends, async (client, send) =>
        {
            await send;
            client.SendRaw("\r\n");
            return await Task.Run(client.Read);
        }));
        Assert.All(replies, reply => Assert.Equal("+OK", reply));
        Array.ForEach(clients, client => client.Dispose());
    }

    [Fact]
    public async Task A_large_message_is_charged_once_for_all_subscribers()
    {
        await using var cluster = LocalCluster.Start(limits: new ServerLimits { AllBufferBytesMax = 16 << 20 });
        var clients = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => cluster.ConnectAsync()));
        Array.ForEach(clients[1..], client => client.Call("subscribe news"));
        var message = new byte[12 << 20];
        Assert.Equal(":3", clients[0].Call([.. "publish"u8], [.. "news"u8], message));
        Assert.All(clients[1..], client => Assert.InRange(client.Read().Length, message.Length, int.MaxValue));
        Array.ForEach(clients, client => client.Dispose());
        var memory = cluster.Server.State.Memory;
        await UntilAsync(() => memory.Buffers.Bytes == 0, memory);
    }

    [Fact]
    public async Task Requests_stay_charged_after_their_client_has_left_and_only_small_ones_are_added()
    {
        var router = new HoldingRouter();
        var limits = new ServerLimits { AllBufferBytesMax = 512 * KiB };
        await using var cluster = LocalCluster.Start(limits: limits, router: router);
        var memory = cluster.Server.State.Memory;
        using var gone = await cluster.ConnectAsync();
        using var other = await cluster.ConnectAsync();
        gone.SendRaw([.. Enumerable.Repeat(RespClient.Encode($"set k {s_long}"), 10).SelectMany(bytes => bytes)]);
        // The last requests are refused if the budget is exceeded before their turn.
        await UntilAsync(() => memory.HasTooManyRequests, memory);
        Assert.Equal(":1", other.Call("client kill type normal"));
        await UntilAsync(() => cluster.Server.State.Connections.Count == 1, memory);
        Assert.StartsWith(Overloaded, other.Call($"echo {s_long}"), StringComparison.Ordinal);
        Assert.Equal("\"small\"", other.Call("echo small"));
        router.EchoAll();
        await UntilAsync(() => memory.Bytes == 0, memory);
        Assert.Equal($"\"{s_long}\"", other.Call($"echo {s_long}"));
    }

    private static byte[][] Expand(string line, int number) =>
    [
        .. line.Replace("MANY", string.Join(' ', Enumerable.Range(0, 2000).Select(key => $"{{k}}#{key}")))
            .Replace("LONG", s_long).Replace("#", $"{number}:").Split(' ').Select(Encoding.ASCII.GetBytes),
    ];

    private static Task UntilAsync(Func<bool> holds, ClientMemory memory) => Waiting.UntilAsync(
        holds, Waiting.EndTimeout,
        () => $"{memory.Bytes} held, {memory.State.Bytes} state, {memory.Buffers.Bytes} buffers");
}
