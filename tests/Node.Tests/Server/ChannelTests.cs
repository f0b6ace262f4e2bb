using System.Text;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Tests.Commands;

namespace ShardStore.Node.Tests.Server;

public sealed class ChannelTests
{
    [Fact]
    public async Task Messages_reach_channels_and_patterns()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        using var listener = await cluster.ConnectAsync();
        using var modern = await cluster.ConnectAsync();
        modern.Call("hello 3");
        Assert.Equal("[\"subscribe\", \"news\", :1]", listener.Call("subscribe news other"));
        Assert.Equal("[\"subscribe\", \"other\", :2]", listener.Read());
        Assert.Equal(">[\"psubscribe\", \"n?ws\", :1]", modern.Call("psubscribe n?ws"));
        Script.Run(client,
            """
            publish news hi -> :2
            publish nobody hi -> :0
            pubsub channels -> ["news", "other"]
            pubsub channels n* -> ["news"]
            pubsub numsub news none -> ["news", :1, "none", :0]
            pubsub numpat -> :1
            """);
        Assert.Equal("[\"message\", \"news\", \"hi\"]", listener.Read());
        Assert.Equal(">[\"pmessage\", \"n?ws\", \"news\", \"hi\"]", modern.Read());
        Script.Run(modern, "get none -> nil");
        Script.Run(listener, "get none -> -ERR Can't execute 'get': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / "
            + "QUIT / RESET are allowed in this context");
        Script.Run(listener,
            """
            ping -> ["pong", ""]
            unsubscribe news -> ["unsubscribe", "news", :1]
            unsubscribe -> ["unsubscribe", "other", :0]
            get none -> nil
            """);
        Assert.Equal(":1", client.Call("publish news hi"));
        modern.Dispose();
        Assert.True(SpinWait.SpinUntil(() => client.Call("pubsub numpat") == ":0", TimeSpan.FromSeconds(20)));
    }

    [Fact]
    public async Task A_transaction_publishes_only_when_it_is_carried_out()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        using var other = await cluster.ConnectAsync();
        using var listener = await cluster.ConnectAsync();
        listener.Call("subscribe news");
        Script.Run(client, "watch k -> +OK");
        Script.Run(other, "set k other -> +OK");
        Script.Run(client,
            """
            multi -> +OK
            set k mine -> +QUEUED
            publish news lost -> +QUEUED
            exec -> nil
            multi -> +OK
            set k mine -> +QUEUED
            publish news done -> +QUEUED
            exec -> [+OK, :1]
            """);
        Assert.Equal("[\"message\", \"news\", \"done\"]", listener.Read());
    }

    [Fact]
    public async Task Sharded_channels_live_where_their_shard_does()
    {
        await using var cluster = LocalCluster.Start(shardCount: 2);
        using var client = await cluster.ConnectAsync();
        using var listener = await cluster.ConnectAsync();
        // "a" is of slot 15495, "b" of 3300.
        Script.Run(listener, "ssubscribe a b -> -CROSSSLOT Keys in request don't hash to the same slot");
        Script.Run(listener, "ssubscribe a -> [\"ssubscribe\", \"a\", :1]");
        Script.Run(client, "spublish a hi -> :1\npublish a hi -> :0\npubsub shardnumsub a -> [\"a\", :1]");
        Assert.Equal("[\"smessage\", \"a\", \"hi\"]", listener.Read());
        var map = cluster.Map;
        var elsewhere = map.Shards[1] with { Replicas = [map.Shards[1].Replicas[1]], LeaderNode = 2 };
        cluster.Map = new ShardMap(map.Epoch + 1, map.ClusterId, map.Nodes, map.Shards.SetItem(1, elsewhere));
        Assert.Equal("[\"sunsubscribe\", \"a\", :0]", listener.Read());
        Script.Run(client, "spublish a hi -> -MOVED 15495 127.0.0.1:7002");
        Script.Run(listener, "ssubscribe a -> -MOVED 15495 127.0.0.1:7002");
    }

    [Fact]
    public async Task Who_does_not_keep_up_is_closed()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        using var listener = await cluster.ConnectAsync();
        Script.Run(client, "config set client-output-buffer-limit \"pubsub 1mb 0 0\" -> +OK");
        listener.Call("subscribe news");
        var message = new byte[100_000];
        // Its socket takes some megabytes before it is full.
        Assert.True(SpinWait.SpinUntil(
            () => client.Call("publish"u8.ToArray(), "news"u8.ToArray(), message) == ":0", TimeSpan.FromSeconds(20)));
        Assert.Contains("evicted_clients:1\r\n", client.Call("info stats"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Clients_that_ask_are_told_where_slots_have_gone()
    {
        await using var cluster = LocalCluster.Start(shardCount: 2);
        using var client = await cluster.ConnectAsync();
        client.Call("hello 3");
        Script.Run(client, "client maint_notifications on moving-endpoint-type internal-ip -> +OK");
        cluster.Server.State.Tick();
        var map = cluster.Map;
        var moved = map.Shards[1] with { LeaderNode = 0, LeaderTerm = 5 };
        cluster.Map = new ShardMap(map.Epoch + 1, map.ClusterId, map.Nodes, map.Shards.SetItem(1, moved));
        cluster.Server.State.Tick();
        cluster.Map = new ShardMap(
            map.Epoch + 1, map.ClusterId, map.Nodes, map.Shards.SetItem(1, moved with { LeaderNode = 2 }));
        cluster.Server.State.Tick();
        cluster.Server.State.Tick();
        Assert.Equal($">[\"SMIGRATED\", :{(5 << 16) + 2}, [[\"127.0.0.1:7001\", \"127.0.0.1:7002\", \"8192-16383\"]]]",
            client.Read());
        Script.Run(client, "ping -> +PONG");
        // Soon after the first they wait for each other, and one that came back is none.
        cluster.Map = map;
        cluster.Server.State.Tick();
        cluster.Map = new ShardMap(map.Epoch + 1, map.ClusterId, map.Nodes,
            [.. map.Shards.Select(shard => shard with { LeaderNode = 2, LeaderTerm = 6 })]);
        cluster.Server.State.Tick();
        Assert.True(SpinWait.SpinUntil(() =>
        {
            cluster.Server.State.Tick();
            return client.Socket.Available > 0;
        }, TimeSpan.FromSeconds(20)));
        Assert.Equal($">[\"SMIGRATED\", :{(6 << 16) + 1}, [[\"127.0.0.1:7001\", \"127.0.0.1:7002\", \"0-8191\"], "
            + "[\"127.0.0.1:7001\", \"127.0.0.1:7002\", \"8192-16383\"]]]", client.Read());
    }

    [Fact]
    public async Task Nothing_is_pushed_ahead_of_replies_that_are_owed()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        using var listener = await cluster.ConnectAsync();
        var pipeline = new StringBuilder();
        for (var i = 0; i < 500; i++)
            pipeline.Append("set k v\r\n");
        listener.SendRaw(pipeline.Append("subscribe news\r\n").ToString());
        var isHeard = Task.Run(() => SpinWait.SpinUntil(
            () => client.Call("publish news hi") == ":1", TimeSpan.FromSeconds(20)));
        for (var i = 0; i < 500; i++)
            Assert.Equal("+OK", listener.Read());
        Assert.Equal("[\"subscribe\", \"news\", :1]", listener.Read());
        Assert.True(await isHeard);
        Assert.Equal("[\"message\", \"news\", \"hi\"]", listener.Read());
    }
}
