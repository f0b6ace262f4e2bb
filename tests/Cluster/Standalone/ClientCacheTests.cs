using ShardStore.Cluster.Tests.Clients;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;
using static ShardStore.Cluster.Tests.Standalone.StandaloneNodes;

namespace ShardStore.Cluster.Tests.Standalone;

[Collection(nameof(StandaloneNodes))]
public sealed class ClientCacheTests(StandaloneNodes nodes)
{
    private const string Flush = """>["invalidate", nil]""";
    private const string RedirectedFlush = """["message", "__redis__:invalidate", nil]""";

    [Theory]
    [InlineData("leader", "1 {s}name")]
    [InlineData("cluster port", "1 {s}name")]
    [InlineData("away", "1 {s}name")]
    [InlineData("away", "0")]
    public async Task A_key_that_a_script_reads_without_declaring_it_is_tracked(string place, string keys)
    {
        var leader = await nodes.LeaderOfAsync("s");
        using var writer = await nodes.Cluster.ConnectStandaloneAsync(leader);
        await UntilNotFlushedAsync(async () =>
        {
            writer.Call("mset {s}name {s}price {s}price 10");
            using var client = await (place == "away" ? nodes.ConnectAwayFromAsync("s")
                : place == "leader" ? nodes.Cluster.ConnectStandaloneAsync(leader)
                : nodes.Cluster.ConnectAsync(leader));
            var script = $"return redis.call('get', redis.call('get', '{{s}}name')) -- {place} {keys}";
            var replies = client.Pipeline("hello 3", "client tracking on", $"eval_ro \"{script}\" {keys}");
            if (replies.Contains(Flush))
                return false;
            Assert.Equal("\"10\"", replies[^1]);
            writer.Call("set {s}price 20");
            var message = client.Read();
            Assert.Contains(message, (string[])[Flush, """>["invalidate", ["{s}price"]]"""]);
            return message != Flush;
        });
    }

    [Fact]
    public async Task No_invalidation_precedes_the_reply_that_turns_tracking_on()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        client.Call("hello 3");

        var replies = client.Pipeline(
            [.. Enumerable.Range(0, 400).Select(number => $"set early{number} 1"), "client tracking on bcast"]);

        Assert.Equal(["+OK"], replies.Distinct());
    }

    [Fact]
    public async Task The_reply_of_a_blocking_read_is_invalidated()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        client.Pipeline("xadd log 1 f v", "hello 3", "client tracking on");

        client.SendRaw("xread block 0 streams log 0\r\n");

        var received = Enumerable.Range(0, int.MaxValue).Select(_ => client.Read()).Where(each => each != Flush);
        Assert.Collection(
            [.. received.Take(2)], reply => Assert.Contains("1-0", reply),
            push => Assert.Equal(""">["invalidate", ["log"]]""", push));
    }

    [Theory]
    [InlineData(true, "", "{t}read")]
    [InlineData(false, "", "{t}read")]
    [InlineData(true, "optin", "{t}chosen")]
    [InlineData(true, "bcast prefix {t}u", "{t}unread")]
    [InlineData(false, "bcast prefix {t}u", "{t}unread")]
    public async Task A_write_invalidates_the_tracked_keys(bool isStandalone, string options, string first)
    {
        var leader = await nodes.LeaderOfAsync("t");
        using var writer = await nodes.Cluster.ConnectAsync(leader);
        await UntilNotFlushedAsync(async () =>
        {
            using var client =
                await (isStandalone ? nodes.ConnectAwayFromAsync("t") : nodes.Cluster.ConnectAsync(leader));
            if (client.Pipeline("hello 3", $"client tracking on {options}", "get {t}read", "client caching yes",
                "get {t}chosen").Contains(Flush))
                return false;
            writer.Pipeline("set {t}other 1", "set {t}unread 1", "set {t}read 1", "set {t}chosen 1");
            var message = client.Read();
            if (message == Flush)
                return false;
            Assert.Equal($">[\"invalidate\", [\"{first}\"]]", message);
            return true;
        });
    }

    [Theory]
    [InlineData("")]
    [InlineData("bcast prefix {n}")]
    public async Task NOLOOP_omits_only_the_writes_of_the_client_itself(string options)
    {
        using var writer = await nodes.Cluster.ConnectStandaloneAsync();
        foreach (var node in Enumerable.Range(0, 4))
        {
            await UntilNotFlushedAsync(async () =>
            {
                var (own, shared) = ($"{{n}}{Guid.NewGuid()}", $"{{n}}{Guid.NewGuid()}");
                using var client = await nodes.Cluster.ConnectStandaloneAsync(node);
                var replies = client.Pipeline("hello 3", $"client tracking on noloop {options}", "client trackinginfo",
                    $"get {own}", $"set {own} 1", $"get {own}", $"mset {own} 2 a 2 b 2", $"get {own}",
                    $"eval \"redis.call('del', KEYS[1])\" 1 {own}", $"set {shared} 1", $"get {shared}");
                Expect(writer, $"set {shared} 2 -> +OK");
                var message = client.Read();
                if (message == Flush || replies.Contains(Flush))
                    return false;
                Assert.Contains("noloop", replies[2]);
                Assert.DoesNotContain(replies, reply => reply[0] is '>' or '-');
                Assert.Equal($">[\"invalidate\", [\"{shared}\"]]", message);
                return true;
            });
        }
    }

    [Fact]
    public Task An_expiry_and_a_flush_reach_a_redirected_client() => UntilNotFlushedAsync(async () =>
    {
        using var listener = await nodes.ConnectAwayFromAsync("t");
        using var client = await nodes.ConnectAwayFromAsync("t");
        var id = listener.Pipeline("client id", "subscribe __redis__:invalidate")[0];
        Expect(client, "set t 1 px 4000 -> +OK");
        Expect(client, $"client tracking on redirect {id[1..]} -> +OK\nclient getredir -> {id}\nget t -> \"1\"");

        var message = listener.Read();
        if (message == RedirectedFlush)
            return false;
        Assert.Equal("""["message", "__redis__:invalidate", ["t"]]""", message);
        client.Call("flushall");
        Assert.Equal(RedirectedFlush, listener.Read());
        return true;
    });

    [Fact]
    public Task An_invalidation_follows_the_reply_that_it_is_about() => UntilNotFlushedAsync(async () =>
    {
        using RespClient client = await nodes.Cluster.ConnectAsync(await nodes.LeaderOfAsync("t"));
        client.SendRaw("hello 3\r\nset t 1\r\nclient tracking on\r\nget t\r\nset t 2\r\n");
        string[] messages = [.. Enumerable.Range(0, 6).Select(_ => client.Read())];
        if (messages.Contains(Flush))
            return false;
        Assert.Equal("\"1\"", messages[3]);
        Assert.Contains(""">["invalidate", ["t"]]""", messages[4..]);
        return true;
    });

    [Fact]
    public async Task A_flush_is_repeated_and_does_not_replace_the_invalidation_of_a_key()
    {
        await using var node = await LiveCluster.StartAsync(new() { Nodes = 1, Replicas = 1, Shards = 1 });
        using var client = await node.ConnectAsync(0);
        client.SendRaw("hello 3\r\nclient tracking on\r\nget t\r\nset t 1\r\nflushall\r\nget u\r\n");

        while (client.Read() != """>["invalidate", ["t"]]""")
            continue;
        var pushes = Enumerable.Range(0, 6).Select(_ => client.Read()).Where(message => message[0] == '>');
        Assert.Equal([Flush, Flush], pushes.Take(2).ToArray());
    }

    [LongToolFact(NodePackages.Node, NodePackages.Npm)]
    public async Task Node_redis_keeps_no_stale_value_after_a_failover()
    {
        await NodePackages.InstallAsync();
        using var writer = await nodes.ConnectAwayFromAsync("cached");
        Expect(writer, "set cached old -> +OK");
        var script = Path.Combine(Path.GetDirectoryName(NodePackages.Script)!, "cache.mjs");
        var port = ((System.Net.IPEndPoint)writer.Socket.RemoteEndPoint!).Port;
        await using var app = ToolProcess.Start(NodePackages.Node, script, $"{port}");
        await app.WaitForLineAsync("cached old", Waiting.EndTimeout);

        await nodes.WithoutAsync(await nodes.LeaderOfAsync("cached"), async () =>
        {
            foreach (var value in new[] { "first", "second" })
            {
                Expect(writer, $"set cached {value} -> +OK");
                await app.WaitForLineAsync("cached " + value, TimeSpan.FromSeconds(10));
            }
        });
    }

    /// <summary>A node that an earlier test has restarted may still cause a flush of all caches.</summary>
    private static Task UntilNotFlushedAsync(Func<Task<bool>> attempt) =>
        Waiting.UntilAsync(attempt, Waiting.EndTimeout, () => "every attempt ended with a flush of the whole cache");
}
