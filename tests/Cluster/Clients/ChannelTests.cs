using System.Globalization;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Clients;

/// <summary>What clients hear without having asked for it, from nodes in processes of their own.</summary>
[Collection(ThreeNodesCollection.Name)]
public sealed class ChannelTests(ThreeNodes nodes)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_message_reaches_the_subscribers_of_every_node_once()
    {
        using var sender = await nodes.Cluster.ConnectAsync();
        var listeners = new List<RespClient>();
        for (var node = 0; node < nodes.Cluster.Count; node++)
        {
            listeners.Add(await nodes.Cluster.ConnectAsync(node));
            Assert.Equal("[\"subscribe\", \"news\", :1]", listeners[node].Call("subscribe news"));
        }
        for (var i = 0; i < 1_000; i++)
            Assert.Equal(":1", sender.Call($"publish news {i}"));
        foreach (var listener in listeners)
        {
            for (var i = 0; i < 1_000; i++)
                Assert.Equal($"[\"message\", \"news\", \"{i}\"]", listener.Read());
            listener.Dispose();
        }
    }

    /// <summary>The node may be given up as unresponsive on a busy machine, but never silently.</summary>
    [Fact]
    [Trait("Category", Categories.Processes)]
    public async Task A_burst_for_a_stalled_node_pauses_the_publisher_and_is_not_lost_silently()
    {
        const int count = 96;
        var message = new byte[256 << 10];
        await nodes.RestartAsProcessAsync(1);
        using var sender = await nodes.Cluster.ConnectAsync(0);
        using var listener = await nodes.Cluster.ConnectAsync(1);
        listener.Call("subscribe burst");
        Task publishing;
        nodes.Cluster.ProcessOf(1).Pause();
        try
        {
            publishing = Task.Run(() => Assert.All(Enumerable.Range(0, count), _ =>
                Assert.Equal(":0", sender.Call("publish"u8.ToArray(), "burst"u8.ToArray(), message))));
            await Waiting.LastAsync(TimeSpan.FromMilliseconds(300));
        }
        finally
        {
            nodes.Cluster.ProcessOf(1).Resume();
        }
        var received = Enumerable.Range(0, count).TakeWhile(_ => listener.Read() != "closed").Count();
        await publishing;
        var hasDropped = !sender.Call("info stats").Contains("pubsub_messages_dropped:0\r", StringComparison.Ordinal);
        Assert.True(received == count || hasDropped, $"{received} of {count} messages arrived");
    }

    [Fact]
    public async Task A_sharded_channel_goes_on_while_its_leadership_moves()
    {
        const string channel = "jobs";
        var shard = (HashSlot.Of("jobs"u8) * 12 / 16_384) + 1;
        using var sender = await nodes.Cluster.ConnectAsync(0);
        using var listener = await nodes.Cluster.ConnectAsync(1);
        Assert.Equal($"[\"ssubscribe\", \"{channel}\", :1]", listener.Call($"ssubscribe {channel}"));
        Assert.Equal(":0", sender.Call($"spublish {channel} before"));
        Assert.Equal($"[\"smessage\", \"{channel}\", \"before\"]", listener.Read());
        await nodes.MoveLeadersAsync(shard, shard);
        Assert.Equal(":0", sender.Call($"spublish {channel} after"));
        Assert.Equal($"[\"smessage\", \"{channel}\", \"after\"]", listener.Read());
    }

    [Fact]
    public async Task Who_asks_is_told_where_slots_go_and_needs_no_redirect()
    {
        const int shard = 7;
        var clients = new List<RespClient>();
        for (var node = 0; node < nodes.Cluster.Count; node++)
        {
            clients.Add(await nodes.Cluster.ConnectAsync(node));
            Assert.StartsWith("{", clients[node].Call("hello 3"), StringComparison.Ordinal);
        }
        var key = Enumerable.Range(0, 10_000).Select(i => string.Create(CultureInfo.InvariantCulture, $"k{i}"))
            .First(key => (HashSlot.Of(System.Text.Encoding.ASCII.GetBytes(key)) * 12 / 16_384) + 1 == shard);
        // With notifications, a node that has only just given the shard away would accept the write too.
        var from = clients.FindIndex(client => client.Call($"set {key} 1") == "+OK");
        foreach (var client in clients)
            Assert.Equal("+OK", client.Call("client maint_notifications on moving-endpoint-type internal-ip"));
        Assert.Equal(1, await nodes.MoveLeadersAsync(shard));
        var notice = clients[from].Read();
        Assert.StartsWith(">[\"SMIGRATED\", :", notice, StringComparison.Ordinal);
        var to = nodes.Cluster.Ports.ToList().FindIndex(port => notice.Contains($", \"127.0.0.1:{port}\", "));
        Assert.NotEqual(from, to);
        Assert.Equal("+OK", clients[to].Call($"set {key} 2"));
        clients.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task Writes_above_maxmemory_are_refused_until_there_is_room()
    {
        using var any = await nodes.Cluster.ConnectAsync();
        const string key = "room";
        var answer = any.Call($"set {key} x");
        var port = answer == "+OK" ? nodes.Cluster.Ports[0]
            : int.Parse(answer.Split(':')[1], CultureInfo.InvariantCulture);
        using var client = await RespClient.ConnectAsync(port);
        Assert.Equal("+OK", client.Call($"set {key} x"));
        Assert.Equal("+OK", client.Call("config set maxmemory 1"));
        await Waiting.UntilAsync(
            () => client.Call($"set {key} y") == "-OOM command not allowed when used memory > 'maxmemory'.", Deadline,
            () => "a write is refused");
        Assert.Equal(":1", client.Call($"del {key}"));
        Assert.Equal("+OK", client.Call("config set maxmemory 0"));
        Assert.Equal("+OK", client.Call($"set {key} z"));
    }
}
