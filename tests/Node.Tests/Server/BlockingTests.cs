using System.Net.Sockets;
using ShardStore.Node.Interfaces.Server.Blocking;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Tests.Commands;
using ShardStore.Node.Tests.Ordering;
using ShardStore.Resp;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Server;

public sealed class BlockingTests : IAsyncLifetime
{
    private readonly List<RespClient> _clients = [];
    private LocalCluster _cluster = LocalCluster.Start();
    private RespClient _other = null!;

    public async ValueTask InitializeAsync() => _other = await SendAsync("");

    public async ValueTask DisposeAsync()
    {
        _clients.ForEach(client => client.Dispose());
        await _cluster.DisposeAsync();
        Assert.True(_cluster.Local?.ReplicasAreEqual() != false);
    }

    [Theory]
    [InlineData("blpop a k 0", "rpush k 1 2", "[k, 1]")]
    [InlineData("brpop k k 0", "rpush k 1 2", "[k, 2]")]
    [InlineData("blmove k l left left 0", "rpush k 1 2", "1")]
    [InlineData("brpoplpush k l 1e9", "rpush k 1 2", "2")]
    [InlineData("blmpop 0 2 a k right count 5", "rpush k 1 2", "[k, [2, 1]]")]
    [InlineData("bzpopmin k 0", "zadd k 1 a 2 b", "[k, a, 1]")]
    [InlineData("bzpopmax k 0", "zadd k 1 a 2 b", "[k, b, 2]")]
    [InlineData("bzmpop 0 1 k max", "zadd k 1 a 2 b", "[k, [[b, 2]]]")]
    [InlineData("blpop k 0", "set k 1;del k;rpush l 1;rename l k", "[k, 1]")]
    [InlineData("blpop k 0", "multi;rpush k 1;set k 1;exec;del k;rpush k 2", "[k, 2]")]
    [InlineData("brpoplpush k s 0", "rpush k 1", "-" + RespErrorText.WrongType)]
    [InlineData("xread block 0 streams k s 0 $", "xadd s 6 f v", "[[s, [[6-0, [f, v]]]]]")]
    [InlineData("xread block 0 streams s $", "del s;xadd s 4 f v;xadd s 6 f v", "[[s, [[6-0, [f, v]]]]]")]
    [InlineData("xreadgroup group g c block 0 streams s >", "xadd s 6 f v", "[[s, [[6-0, [f, v]]]]]")]
    [InlineData("xreadgroup group g c block 0 streams s >", "set s 1", "-UNBLOCKED the stream key no longer exists")]
    [InlineData("xreadgroup group g c block 0 streams s >", "flushall", "-UNBLOCKED the stream key no longer exists")]
    [InlineData("xreadgroup group g c block 0 streams s >", "xgroup destroy s g", "-NOGROUP")]
    [InlineData("blpop k 0", "client unblock 2", "nil")]
    [InlineData("blpop k 0", "client unblock 2 error", "-UNBLOCKED client unblocked via CLIENT UNBLOCK")]
    public async Task A_call_and_its_pipeline_wait_for_another_client(string call, string others, string reply)
    {
        _other.Call("xadd s 5 f v");
        _other.Call("xgroup create s g $");
        var client = await BlockAsync(call + "\nincr after");
        Assert.Contains("flags=b", _other.Call("client list id 2"));
        Assert.Equal("nil", _other.Call("get after"));

        foreach (var line in others.Split(';'))
            _other.Call(line);

        Assert.StartsWith(reply, Read(client));
        Assert.Equal(":1", client.Read());
        Assert.Contains("blocked_clients:0", _other.Call("info clients"));
        Assert.Equal(":0", _other.Call("client unblock 2"));
    }

    [Fact]
    public async Task Clients_are_served_in_order_and_those_who_left_are_skipped()
    {
        List<RespClient> waiting = [];
        for (var i = 0; i < 21; i++)
            waiting.Add(await BlockAsync("blpop k 0"));
        waiting[0].Dispose();
        await UntilBlockedAsync(20);

        _other.Call("rpush k " + string.Join(' ', Enumerable.Range(1, 20)));

        Assert.Equal(Enumerable.Range(1, 20).Select(i => $"[k, {i}]"), waiting.Skip(1).Select(Read));
    }

    [Fact]
    public async Task An_entry_goes_to_every_reader_and_to_one_consumer_of_each_group()
    {
        _other.Call("xgroup create s g $ mkstream");
        _other.Call("xgroup create s h $");
        List<RespClient> served = [await BlockAsync("xreadgroup group g a block 0 streams s >")];
        await BlockAsync("xreadgroup group g b block 0 streams s >");
        served.Add(await BlockAsync("xreadgroup group h a block 0 streams s >"));
        served.Add(await BlockAsync("xread block 0 streams s $"));
        served.Add(await BlockAsync("xread block 0 streams s 0"));

        _other.Call("xadd s 1 f v");

        Assert.All(served, client => Assert.Equal("[[s, [[1-0, [f, v]]]]]", Read(client)));
        Assert.Contains("blocked_clients:1", _other.Call("info clients"));
    }

    [Fact]
    public async Task A_repeated_call_gets_the_element_that_its_dead_connection_took()
    {
        var large = new string('x', 10_000);
        await BlockAsync("shardstore.once 7 0 1 blpop k 0");
        await BlockAsync("blpop k 0");
        var repeated = await BlockAsync("shardstore.once 7 0 1 blpop k 0");

        _other.Call("rpush k " + large);

        Assert.Equal($"[k, {large}]", Read(repeated));
    }

    [Fact]
    public async Task A_dead_connection_takes_nothing_once_its_call_has_timed_out_or_was_superseded()
    {
        var timedOut = await BlockAsync("shardstore.once 7 0 1 blpop k 0");
        var superseded = await BlockAsync("shardstore.once 7 1 1 blpop k 0");
        await BlockAsync("shardstore.once 7 1 2 blpop l 0");
        Assert.Equal("nil", _other.Call("shardstore.once 7 0 1 blpop k 0.001"));

        _other.Call("rpush k 1");

        Assert.Equal("nil", timedOut.Read());
        Assert.StartsWith("-SHARDSTORE.STALE", superseded.Read());
        Assert.Equal(":1", _other.Call("llen k"));
    }

    [Fact]
    public async Task A_stuck_waiter_delays_a_read_of_the_pusher_for_a_limited_time_and_never_a_push()
    {
        var router = await HoldRequestsAsync();
        var (state, waiter) = (_cluster.Server.State, await SendAsync("blpop k 0"));
        Answer(router.Take(), "*-1");
        var pusher = await SendAsync("rpush k 1\nrpush k 2\nllen k");
        ClientRequest[] pushes = [router.Take(), router.Take()];
        Array.ForEach(pushes, push => Answer(push, ":1"));
        var attempt = router.Take();
        Assert.NotEqual("llen", attempt.Spec.Name);

        state.Blocked.EndOverdueBarriers(state.NowMs + 2_000);

        Answer(router.Take(), ":2");
        Assert.Equal([":1", ":1", ":2"], [pusher.Read(), pusher.Read(), pusher.Read()]);
        Answer(attempt, "-ERR");
        Assert.Equal("-ERR", waiter.Read());
        state.Awaited.Tick(state.NowMs + 1_000);
        Assert.True(state.Awaited.IsEmpty);
    }

    [Fact]
    public async Task A_timeout_awaits_the_attempt_in_flight()
    {
        var router = await HoldRequestsAsync();
        var client = await SendAsync("blpop k 0");
        var attempt = router.Take();
        Assert.Equal(":1", (await SendAsync("client unblock 1 timeout")).Read());

        Answer(attempt, "*2 $1 k $1 1");

        Assert.Equal("[k, 1]", Read(client));
        client.Dispose();
        Answer(router.Take(), "+OK");
    }

    [Theory]
    [InlineData("sends")]
    [InlineData("leaves")]
    [InlineData("stays")]
    public async Task A_pop_is_confirmed_after_its_reply(string clientThen)
    {
        var router = await HoldRequestsAsync();
        var client = await SendAsync("blpop j k 0");
        var attempt = router.Take();
        var id = Engine.Token.Integer(attempt.Arguments[1]);
        Answer(attempt, "*2 $1 k $1 a");
        Assert.Equal("[k, a]", Read(client));

        if (clientThen == "sends")
            client.Call("ping");
        if (clientThen == "leaves")
            client.Dispose();

        Expect(router, $"shardstore.confirm k {id}");
    }

    [Fact]
    public async Task An_element_is_put_back_if_the_client_leaves_before_all_of_it_was_sent()
    {
        Assert.Equal(":1", _other.Call("rpush"u8.ToArray(), "k"u8.ToArray(), new byte[15 << 20]));
        var slow = await SendAsync("blpop k 0");
        await OrderTrial.UntilAsync(() => slow.Socket.Available > 0, "no reply");
        Assert.Equal(":0", _other.Call("llen k"));

        slow.Dispose();

        await OrderTrial.UntilAsync(() => _other.Call("llen k") == ":1", "the element is lost");
    }

    [Fact]
    public async Task Elements_are_put_back_if_the_client_leaves_during_the_pop()
    {
        var router = await HoldRequestsAsync();
        var client = await SendAsync("brpop k 0");
        var attempt = router.Take();
        var id = Engine.Token.Integer(attempt.Arguments[1]);
        var blocked = _cluster.Server.State.Connections.Open.Single().Session.Blocked!;
        client.Socket.Shutdown(SocketShutdown.Send);
        await OrderTrial.UntilAsync(() => blocked.Interruption == Interruption.Disconnected, "still connected");

        Answer(attempt, "*2 $1 k $1 a");

        Expect(router, $"shardstore.requeue k {id}");
        Assert.Equal("closed", client.Read());
    }

    [Fact]
    public async Task A_new_term_causes_another_attempt()
    {
        var router = await HoldRequestsAsync();
        var client = await SendAsync("blpop k 0");
        Answer(router.Take(), "*-1");
        var map = _cluster.Map;

        _cluster.Map = new ShardMap(4, "test", map.Nodes, [map.Shards[0] with { LeaderNode = 2, LeaderTerm = 2 }]);
        _cluster.Server.State.Tick();
        router.Take().Fail("MOVED 7629 127.0.0.1:7002");

        Assert.StartsWith("-MOVED", client.Read());
    }

    [Fact]
    public async Task Clients_keep_their_order_in_a_new_term()
    {
        var router = await HoldRequestsAsync();
        var gone = await BlockOnAsync("other");
        var first = await BlockOnAsync("k");
        gone.Dispose();
        await UntilBlockedAsync(1);
        var second = await BlockOnAsync("k");
        var map = _cluster.Map;

        _cluster.Map = new ShardMap(4, "test", map.Nodes, [map.Shards[0] with { LeaderTerm = 2 }]);
        _cluster.Server.State.Tick();
        Answer(router.Take(), "$1 1");
        Answer(router.Take(), "$1 2");

        Assert.Equal(("1", "2"), (Read(first), Read(second)));

        async Task<RespClient> BlockOnAsync(string key)
        {
            var client = await SendAsync($"brpoplpush {key} {key} 0");
            Answer(router.Take(), "*-1");
            return client;
        }
    }

    [Fact]
    public async Task A_node_that_stops_closes_waiting_connections()
    {
        var client = await BlockAsync("blpop k 0");

        await _cluster.Server.StopAsync();

        Assert.Equal("closed", client.Read());
        Assert.Equal(0, _cluster.Server.State.Blocked.Count);
    }

    private static string Read(RespClient client) => client.Read().Replace("\"", "", StringComparison.Ordinal);

    private static void Expect(HoldingRouter router, string command)
    {
        var request = router.Take();
        Assert.Equal(RespClient.Encode(command), RespClient.Encode(request.Arguments));
        Answer(request, "+OK");
    }

    private static void Answer(ClientRequest request, string lines)
    {
        request.Reply.WriteRaw(System.Text.Encoding.ASCII.GetBytes(string.Join("\r\n", lines.Split(' ')) + "\r\n"));
        request.Complete();
    }

    private async Task<HoldingRouter> HoldRequestsAsync()
    {
        var router = new HoldingRouter();
        await _cluster.DisposeAsync();
        _cluster = LocalCluster.Start(router: router);
        return router;
    }

    private async Task<RespClient> SendAsync(string lines)
    {
        _clients.Add(await _cluster.ConnectAsync());
        _clients[^1].SendRaw(lines + "\n");
        return _clients[^1];
    }

    private async Task<RespClient> BlockAsync(string lines)
    {
        var before = _cluster.Server.State.Blocked.Count;
        var client = await SendAsync(lines);
        await UntilBlockedAsync(before + 1);
        return client;
    }

    private Task UntilBlockedAsync(int count) =>
        OrderTrial.UntilAsync(() => _cluster.Server.State.Blocked.Count == count, $"not {count} blocked clients");
}
