using ShardStore.Tests;
using ShardStore.Tests.Redis;
using static ShardStore.Cluster.Tests.Standalone.StandaloneNodes;

namespace ShardStore.Cluster.Tests.Standalone;

[Collection(nameof(StandaloneNodes))]
public sealed class StandalonePortTests(StandaloneNodes nodes)
{
    [Fact]
    public async Task The_cluster_looks_like_one_server()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        Expect(client, """
            mset a 1 b 2 c 3 a 4 -> +OK
            mget a missing b c a -> ["4", nil, "2", "3", "4"]
            get a -> "4"
            incr a -> :5
            exists a b missing a -> :3
            touch a b -> :2
            dbsize -> :3
            keys b* -> ["b"]
            mset a 1 b -> -ERR wrong number of arguments for 'mset' command
            renamenx a b -> :0
            msetnx a 1 b 2 -> :0
            eval "return redis.call('get','b')" 1 a -> "2"
            eval "return redis.error_reply('MOVED 1 x:1')" 1 a -> -MOVED 1 x:1
            watch a -> +OK
            multi -> +OK
            rename a {a}2 -> +QUEUED
            exec -> [+OK]
            unlink {a}2 b missing -> :2
            randomkey -> "c"
            select 16 -> -ERR DB index is out of range: 16 is not between 0 and 15
            cluster slots -> -ERR This instance has cluster support disabled
            """);
        Assert.Contains("redis_mode:standalone", client.Call("info"));
        Assert.Contains("\"mode\": \"standalone\"", client.Call("hello 3"));
        Expect(client, "mget a c -> [nil, \"3\"]");
    }

    [Fact]
    public async Task Split_transactions_gives_the_same_replies()
    {
        const string queue = "multi -> +OK\nset a 1 -> +QUEUED\nincr b -> +QUEUED";
        using var client = await nodes.ConnectToEmptyAsync();
        Expect(client, $"""
            config set split-transactions yes -> +OK
            {queue}
            mget a b -> +QUEUED
            exec -> [+OK, :1, ["1", "1"]]
            watch a -> +OK
            {queue}
            exec -> [+OK, :2]
            config set split-transactions no -> +OK
            """);
    }

    [Fact]
    public async Task A_scan_continues_on_any_node_and_large_values_pass()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        var (missing, value) = (Enumerable.Range(0, 12).Select(i => $"k{i}").ToHashSet(), new string('v', 3 << 20));
        foreach (var key in missing)
            Expect(client, $"setrange {key} {value.Length - 1} v -> :{value.Length}");
        Assert.Equal("+OK", client.Call([.. "set"u8], [.. "k0"u8], [.. value.Select(letter => (byte)letter)]));
        var values = client.Pipeline(missing.Select(key => "get " + key));
        Assert.True(values[0] == $"\"{value}\"" && values.All(each => each.Length == values[0].Length));
        for (var (cursor, node) = ("", 0); cursor != "0"; node++)
        {
            using var next = await nodes.Cluster.ConnectStandaloneAsync(node % 4);
            var words = next.Call($"scan 0{cursor} count 1").Split('"');
            cursor = words[1];
            missing.ExceptWith(words);
        }
        Assert.Empty(missing);
    }

    [Fact]
    public async Task A_forwarded_script_has_the_permissions_of_its_user()
    {
        using var client = await nodes.ConnectAwayFromAsync("own");
        Expect(client, """
            acl setuser scripter on >secret +@all ~own -> +OK
            auth scripter secret -> +OK
            eval "return redis.call('set',KEYS[1],1)" 1 own -> +OK
            eval "return redis.call('set','{own}x',1)" 1 own -> -ERR The user executing the script can't access…
            eval "return redis.call('scan',0)" 0 -> -ERR The user executing the script can't access…
            sort own by nosort get other* -> -NOPERM…
            mget own other -> -NOPERM…
            monitor -> -NOPERM…
            """);
    }

    [Fact]
    public async Task Subscribers_and_monitors_observe_all_nodes()
    {
        using var writer = await nodes.Cluster.ConnectAsync(await nodes.LeaderOfAsync("seen"));
        using var subscriber = await nodes.ConnectAwayFromAsync("seen");
        using var monitor = await nodes.ConnectAwayFromAsync("seen");
        using var client = await nodes.ConnectAwayFromAsync("seen");
        Expect(subscriber, """
            config set notify-keyspace-events E$ -> +OK
            subscribe __keyevent@0__:set -> ["subscribe", "__keyevent@0__:set", :1]
            """);
        Expect(monitor, "monitor -> +OK");
        // This request follows the node's announcements to the leader.
        client.Call("get seen");
        writer.Pipeline("auth secret", "set seen \"a\\r\\n\\xff\"");

        Assert.Equal("""["message", "__keyevent@0__:set", "seen"]""", subscriber.Read());
        Assert.Equal(
            ["\"get\" \"seen\"", "\"auth\" \"(redacted)\"", "\"set\" \"seen\" \"a\\r\\n\\xff\""],
            Enumerable.Range(0, 3).Select(_ => monitor.Read().Split("] ")[1]).ToArray());
        Expect(client, "config set notify-keyspace-events \"\" -> +OK");
    }

    [Fact]
    public async Task Subscriber_counts_cover_all_nodes()
    {
        using var client = await nodes.Cluster.ConnectStandaloneAsync(0);
        using var first = await nodes.Cluster.ConnectStandaloneAsync(1);
        using var second = await nodes.Cluster.ConnectAsync(2);
        Expect(first, "subscribe counted -> [\"subscribe\", \"counted\", :1]");
        Expect(second, """
            subscribe counted -> ["subscribe", "counted", :1]
            psubscribe count* -> ["psubscribe", "count*", :2]
            """);
        await WaitForAsync(":3");
        Expect(client, """
            pubsub numsub counted -> ["counted", :2]
            pubsub channels count* -> ["counted"]
            pubsub numpat -> :1
            eval "return redis.call('publish','counted',1)" 0 -> :3
            """);
        second.Dispose();
        await WaitForAsync(":1");

        Task WaitForAsync(string receivers) => Waiting.UntilAsync(
            () => client.Call("publish counted x") == receivers, Waiting.EndTimeout, () => $"expected {receivers}");
    }

    [Fact]
    public async Task Pipelines_and_waiting_clients_notice_no_failover_split_or_merge()
    {
        using var client = await nodes.ConnectAwayFromAsync("jobs");
        using var consumer = await nodes.ConnectAwayFromAsync("jobs");
        Expect(client, "flushall -> +OK");
        using var stop = new CancellationTokenSource();
        var counting = Task.Run(() => Count(client, stop.Token));
        using var producer = await nodes.ConnectAwayFromAsync("jobs");
        await WaitForJobAsync();
        await nodes.WithoutAsync(await nodes.LeaderOfAsync("jobs"), DeliverJobAsync);
        var shard = await nodes.ShardOfAsync("jobs");
        await nodes.Api.ReshardAsync(new("split", [shard.Id]));
        await DeliverJobAsync();
        var halves = (await nodes.Api.ShardsAsync())
            .Where(half => half.FirstSlot == shard.FirstSlot || half.LastSlot == shard.LastSlot);
        await nodes.Api.ReshardAsync(new("merge", [.. halves.Select(half => half.Id)]));
        await DeliverJobAsync();
        await stop.CancelAsync();
        await counting;

        Task WaitForJobAsync()
        {
            consumer.SendRaw("blpop jobs 0\r\n");
            return Waiting.UntilAsync(
                () => Statistic(producer, "blocked_clients") == 1, Waiting.EndTimeout, () => "nobody is blocked");
        }

        Task DeliverJobAsync()
        {
            Expect(producer, "rpush jobs job -> :1");
            Assert.Equal("""["jobs", "job"]""", consumer.Read());
            return WaitForJobAsync();
        }
    }

    private static void Count(RespClient client, CancellationToken stop)
    {
        string[] keys = [.. Enumerable.Range(0, 60).Select(i => $"counter{i}")];
        for (var count = 1; !stop.IsCancellationRequested; count++)
        {
            var replies = client.Pipeline([.. keys.Select(key => "incr " + key), "mget " + string.Join(' ', keys)]);
            foreach (var reply in replies[..^1])
                Safety.Reply($":{count}", reply, "a forwarded INCR");
            Safety.Reply($"[{string.Join(", ", keys.Select(_ => $"\"{count}\""))}]", replies[^1], "a forwarded MGET");
            stop.WaitHandle.WaitOne(5);
        }
    }
}
