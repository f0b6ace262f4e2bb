using ShardStore.Engine;
using ShardStore.Tests;
using ShardStore.Tests.Redis;
using static ShardStore.Cluster.Tests.Standalone.StandaloneNodes;

namespace ShardStore.Cluster.Tests.Standalone;

/// <summary>Clients of different nodes affect each other as those of one server do.</summary>
[Collection(nameof(StandaloneNodes))]
public sealed class AnyNodeTests(StandaloneNodes nodes)
{
    [Theory]
    [InlineData("xread block 0 streams a $", "xadd a 1 f v -> \"1-0\";del a -> :1", "[[a, [[1-0, [f, v]]]]]")]
    [InlineData("blpop b a 0", "rpush a 1 2 -> :2;lpop a -> \"2\"", "[a, 1]")]
    [InlineData("bzpopmin a 0", "zadd a 1 m -> :1;dbsize -> :0", "[a, m, 1]")]
    [InlineData("blmove a b left left 0", "rpush c 1 -> :1;rename c a -> +OK;llen b -> :1", "1")]
    [InlineData(
        "blpop a 0", "multi -> +OK;rpush a 1 -> +QUEUED;llen a -> +QUEUED;exec -> [:1, :1];llen a -> :0", "[a, 1]")]
    [InlineData("blpop a 0", "eval \"return redis.call('rpush', KEYS[1], 1)\" 1 a -> :1;del a -> :0", "[a, 1]")]
    public async Task A_waiting_client_is_served_before_the_next_command(string wait, string pipeline, string reply)
    {
        for (var node = 0; node < 4; node++)
        {
            using var pusher = await ConnectToEmptyAsync();
            using var waiter = await BlockAsync(node, wait);
            Expect(pusher, pipeline.Replace(';', '\n'));
            Assert.Equal(reply, waiter.Read().Replace("\"", ""));
        }
    }

    [Theory]
    [InlineData("xread block 0 streams a $", "del a;rpush a 1;del a;xadd a 1 f v", "[[a, [[1-0, [f, v]]]]]")]
    [InlineData("brpoplpush b c 0", "sadd b 1;del b;rpush b 2", "2")]
    [InlineData("brpoplpush b a 0", "rpush b 1", "-WRONGTYPE")]
    [InlineData("xreadgroup group g c block 0 streams a >", "del a", "-UNBLOCKED")]
    [InlineData("xreadgroup group g c block 0 streams a >", "set a 1", "-UNBLOCKED")]
    [InlineData("xreadgroup group g c block 0 streams a >", "xgroup destroy a g", "-NOGROUP")]
    public async Task A_replaced_key_has_the_same_effect_on_every_node(string wait, string others, string reply)
    {
        for (var node = 0; node < 4; node++)
        {
            using var other = await ConnectToEmptyAsync();
            Expect(other, "xgroup create a g $ mkstream -> +OK");
            using var waiter = await BlockAsync(node, wait);
            other.Pipeline(others.Split(';'));
            Assert.StartsWith(reply, waiter.Read().Replace("\"", ""));
        }
    }

    [Fact]
    public async Task A_push_that_a_waiting_client_moves_to_a_watched_key_aborts_the_transaction()
    {
        for (var node = 0; node < 4; node++)
        {
            using var pusher = await ConnectToEmptyAsync();
            using var watcher = await ConnectToEmptyAsync();
            using var waiter = await BlockAsync(node, "brpoplpush a b 0");
            Expect(watcher, "watch b -> +OK\nmulti -> +OK\nllen b -> +QUEUED\nexec -> [:0]");
            Expect(watcher, "watch b -> +OK\nmulti -> +OK\nllen b -> +QUEUED");
            Expect(pusher, "lpush a 1 -> :1");
            Expect(watcher, "exec -> nil");
            Assert.Equal("\"1\"", waiter.Read());
        }
    }

    [Fact]
    public async Task A_long_script_without_keys_aborts_transactions_on_any_shard()
    {
        using var caller = await ConnectToEmptyAsync();
        using var other = await ConnectToEmptyAsync();
        using var queued = await ConnectToEmptyAsync();
        Expect(queued, "config set busy-reply-threshold 1 -> +OK\nmulti -> +OK\nincr a -> +QUEUED");
        try
        {
            caller.SendRaw("eval \"while true do end\" 0\r\n");
            await UntilAsync(() => other.Call("ping") != "+PONG");
            Expect(queued, "exec -> -EXECABORT Transaction discarded because of: BUSY Shard … is running a script.…");
            Expect(other, """
                get a -> -BUSY Shard … is running a script.…
                get b -> -BUSY Shard … is running a script.…
                script kill -> +OK
                """);
            Assert.Contains("killed", caller.Read());
        }
        finally
        {
            other.Call("config set busy-reply-threshold 5000");
        }
    }

    [Fact]
    public async Task A_full_node_aborts_a_transaction()
    {
        using var other = await ConnectToEmptyAsync();
        using var client = await nodes.Cluster.ConnectStandaloneAsync(await nodes.LeaderOfAsync("a"));
        Expect(client, "set a 1 -> +OK\nmulti -> +OK\nincr a -> +QUEUED");
        try
        {
            Expect(other, "config set maxmemory-policy noeviction maxmemory 1 -> +OK");
            await UntilAsync(() => other.Call("set a 1") != "+OK");
            Expect(client, """
                exec -> -EXECABORT Transaction discarded because of: OOM…
                multi -> +OK
                del a -> +QUEUED
                incr a -> -OOM command not allowed when used memory > 'maxmemory'.
                exec -> -EXECABORT Transaction discarded because of previous errors.
                get a -> "1"
                """);
        }
        finally
        {
            other.Call("config set maxmemory 0");
        }
    }

    [Fact]
    public async Task The_clients_of_a_node_are_served_in_order_even_if_one_fails()
    {
        using var pusher = await ConnectToEmptyAsync();
        Expect(pusher, "set {a}text 1 -> +OK");
        List<RespClient> waiters = [await BlockAsync(1, "brpoplpush a {a}text 0")];
        while (waiters.Count <= 12)
            waiters.Add(await BlockAsync(1, "blpop a 0", waiters.Count));

        Expect(pusher, $"rpush a {string.Join(' ', Enumerable.Range(1, 12))} -> :12");

        var replies = waiters.ConvertAll(waiter => waiter.Read());
        waiters.ForEach(waiter => waiter.Dispose());
        Assert.StartsWith("-WRONGTYPE", replies[0]);
        Assert.Equal(Enumerable.Range(1, 12).Select(i => $"[\"a\", \"{i}\"]"), replies.Skip(1));
    }

    [Fact]
    public async Task A_script_gets_a_set_in_alphabetical_order()
    {
        using var client = await ConnectToEmptyAsync();
        Expect(client, $"sadd a {string.Join(' ', Enumerable.Range(1000, 3000).Select(i => $"m{i}"))} -> :3000");
        Expect(client, """
            eval "return redis.call('sort', 'a', 'by', '_', 'limit', 0, 2)" 1 a -> ["m1000", "m1001"]
            eval "return redis.call('sort', 'a', 'by', '_', 'limit', 0, 2, 'get', '#')" 1 a -> ["m1000", "m1001"]
            """);
    }

    [Fact]
    public async Task A_chain_of_moves_ends_before_the_next_command()
    {
        using var pusher = await ConnectToEmptyAsync();
        using var first = await BlockAsync(1, "brpoplpush a b 0");
        using var second = await BlockAsync(2, "brpoplpush b c 0");
        using var third = await BlockAsync(3, "brpoplpush c d 0");
        Expect(pusher, "rpush a 1 -> :1\nllen d -> :1\nexists a b c -> :0");
    }

    [Fact]
    public async Task All_nodes_know_an_evaluated_script_until_it_is_flushed()
    {
        var digest = EvalScript.DigestOf("return 417"u8);
        foreach (var (node, lines) in new[]
        {
            (0, "eval \"return 417\" 0 -> :417"),
            (1, $"evalsha {digest} 0 -> :417"),
            (2, $"multi -> +OK\nevalsha {digest} 1 a -> +QUEUED\nexec -> [:417]"),
            (3, $"script exists {new string('0', 40)} {digest} -> [:0, :1]\nscript flush -> +OK"),
            (1, $"evalsha {digest} 0 -> -NOSCRIPT No matching script. Please use EVAL."),
        })
        {
            using var client = await nodes.Cluster.ConnectStandaloneAsync(node);
            Expect(client, lines);
        }
    }

    [Fact]
    public async Task A_script_is_killed_through_another_node()
    {
        using var caller = await nodes.Cluster.ConnectStandaloneAsync(await nodes.LeaderOfAsync("a"));
        using var other = await nodes.ConnectAwayFromAsync("a");
        Expect(other, "script kill -> -NOTBUSY No scripts in execution right now.");
        caller.SendRaw("eval \"while true do end\" 1 a\r\n");
        await UntilAsync(() => other.Call("function kill").StartsWith("-BUSY", StringComparison.Ordinal));
        Expect(other, "script kill -> +OK");
        Assert.Contains("killed", caller.Read());
    }

    [Fact]
    public async Task A_transaction_can_contain_INFO()
    {
        using var client = await ConnectToEmptyAsync();
        var replies = client.Pipeline("mset a 1 b 2", "multi", "incr a", "info", "info cluster", "incr b", "exec");
        Assert.All(replies[2..^1], reply => Assert.Equal("+QUEUED", reply));
        Assert.Matches(@"(?s)^\[:2, .*redis_version:.*db0:keys=2,.*cluster_enabled:0.*, :3\]$", replies[^1]);
    }

    private static Task UntilAsync(Func<bool> condition) => Waiting.UntilAsync(
        () => Task.FromResult(condition()), Waiting.EndTimeout, () => "the other client's command had no effect");

    /// <summary>A node that an earlier test has restarted may lead no shard, and would then run no script.</summary>
    private async Task<RespClient> ConnectToEmptyAsync()
    {
        var client = await nodes.Cluster.ConnectStandaloneAsync(await nodes.LeaderOfAsync("b"));
        Expect(client, "flushall -> +OK");
        return client;
    }

    /// <summary>DBSIZE exchanges messages with all leaders, which follow the announcement of the wait.</summary>
    private async Task<RespClient> BlockAsync(int node, string command, int earlier = 0)
    {
        using var observer = await nodes.Cluster.ConnectStandaloneAsync(node);
        await UntilAsync(() => Statistic(observer, "blocked_clients") == earlier);
        var client = await nodes.Cluster.ConnectStandaloneAsync(node);
        client.SendRaw(command + "\r\n");
        await UntilAsync(() => Statistic(observer, "blocked_clients") == earlier + 1);
        Expect(observer, "dbsize -> :…");
        return client;
    }
}
