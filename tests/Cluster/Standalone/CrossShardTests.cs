using ShardStore.Tests;
using static ShardStore.Cluster.Tests.Standalone.StandaloneNodes;

namespace ShardStore.Cluster.Tests.Standalone;

/// <summary>The keys a, b, c and d are in different shards.</summary>
[Collection(nameof(StandaloneNodes))]
public sealed class CrossShardTests(StandaloneNodes nodes)
{
    [Theory]
    [InlineData(5)]
    [InlineData(5_000)]
    public async Task Commands_give_the_same_replies_as_within_one_shard(int size)
    {
        string Elements(Func<int, string> format) => string.Join(' ', Enumerable.Range(0, size).Select(format));
        var lines = $$"""
            rpush @a {{Elements(i => $"{i * 7 % size}")}};lmove @a @b left right;rpoplpush @a @b;sort @a desc store @c
            rename @c @d;lrange @d 0 -1;copy @a @c;lrange @c 0 -1;rename @b @d;llen @d;del @a @b @c @d
            sadd @a {{Elements(i => $"m{i}")}};sadd @b {{Elements(i => $"m{2 * i}")}};smove @a @b m1;sintercard 2 @a @b
            sdiffstore @c @a @b;sunionstore @a @b @c;sort @a alpha;zadd @d {{Elements(i => $"{i} m{3 * i}")}}
            zunionstore @c 2 @a @d;zrangestore @b @c 2 -2;zinter 2 @b @d withscores;lmove @a @b left left
            multi;zincrby @d 9 m0;zpopmin @b 2;incr @a;zremrangebyrank @c 1 2000;zrank @d m0;exec;zrange @c 0 -1
            unlink @a @b @c @d;hset @a {{Elements(i => $"f{i} {i}")}};hpexpireat @a 9999999999999 fields 1 f1
            pexpireat @a 99999999999998;rename @a @b;hpexpiretime @b fields 1 f1;pexpiretime @b;hlen @b
            setrange @a {{100 * size}} x;mset @b 1 @c 2;bitop or @d @a @b;bitcount @d;lcs @b @c;exists @a @d @e
            multi;set @a 1 get;get @a;append @d y;exec;del @a @b @c @d;pfadd @a 1;pfadd @b 2;pfmerge @c @a @b;pfcount @c
            del @a @b;json.mset @a $ [1] @b $ [2];json.mget @a @b @e $[0]
            """.Split(';', '\n');
        using var client = await nodes.ConnectToEmptyAsync();
        var expected = client.Pipeline(lines.Select(line => line.Replace("@", "{tag}")));
        var spread = Array.ConvertAll(lines, line => line.Replace("@", ""));

        Assert.Equal(expected, spread.Select(line => client.Call(line)).ToArray());
        Assert.Equal(expected, client.Pipeline(spread.Prepend("del a b c d"))[1..]);
        Assert.Single(expected, reply => reply.StartsWith('-'));
    }

    /// <summary>Each shard needs more than one turn of its loop to check so many keys against its locks.</summary>
    [Fact]
    public async Task A_command_with_very_many_keys_is_answered()
    {
        var keys = Enumerable.Range(0, 250_000).SelectMany(i => (string[])[$"{{a}}{i}", $"{{b}}{i}"]);
        using var client = await nodes.ConnectToEmptyAsync();
        client.Call("mset {a}7 1 {b}7 1");
        Assert.Equal(":2", client.Call([.. keys.Prepend("del").Select(System.Text.Encoding.ASCII.GetBytes)]));
    }

    [Fact]
    public async Task Scripts_transactions_and_sorting_reach_all_keys()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        Expect(client, """
            mset a b b c c d d end -> +OK
            eval "local k = 'a' while k ~= 'end' do k = redis.call('getset', k, 1) end return k" 0 -> "end"
            eval "redis.call('incr', 'a') redis.call('incr', 'b') error('stop')" 0 -> -ERR…
            mget a b c -> ["2", "2", "1"]
            eval "return redis.call('del', unpack(redis.call('scan', 0, 'match', '[ab]')[2]))" 0 -> :2
            rpush a 1 2 3 -> :3
            mset w1 30 w2 10 -> +OK
            hset h2 name two -> :1
            sort a by w* get # get h*->name -> ["3", nil, "2", "two", "1", nil]
            eval "return redis.call('sort', 'a', 'by', 'w*', 'alpha', 'desc', 'limit', 0, 1)" 1 a -> ["1"]
            sort a by nosort get w* store b -> :3
            lrange b 0 -1 -> ["30", "10", ""]
            multi -> +OK
            dbsize -> +QUEUED
            scan 0 match h* -> +QUEUED
            flushall -> +QUEUED
            set d new -> +QUEUED
            keys * -> +QUEUED
            exec -> [:7, ["0", ["h2"]], +OK, +OK, ["d"]]
            keys * -> ["d"]
            """);
    }

    [Fact]
    public async Task Watches_waits_and_notifications_cover_all_shards()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        using var other = await nodes.ConnectAwayFromAsync("c");
        Expect(client, "watch a b -> +OK");
        Expect(other, "mset b 1 d 1 -> +OK");
        Expect(client, "multi -> +OK\nset c 1 -> +QUEUED\nexec -> nil\ndel b c d -> :2");

        using var observer = await nodes.ConnectAwayFromAsync("c");
        other.SendRaw("blpop a b c 0\r\n");
        await Waiting.UntilAsync(
            () => Statistic(observer, "blocked_clients") == 1, Waiting.EndTimeout, () => "nobody is blocked");
        Expect(observer, """
            config set notify-keyspace-events Kl -> +OK
            subscribe __keyspace@0__:c -> ["subscribe", "__keyspace@0__:c", :1]
            """);
        // This request follows the node's announcement to the leader.
        using var announcer = await nodes.ConnectAwayFromAsync("c");
        Expect(announcer, "llen c -> :0");
        Expect(client, "rpush d job -> :1\nrpoplpush d c -> \"job\"");

        Assert.Equal("""["c", "job"]""", other.Read());
        Assert.EndsWith("\"lpush\"]", observer.Read());
        Assert.EndsWith("\"lpop\"]", observer.Read());
        Expect(client, "config set notify-keyspace-events \"\" -> +OK");
    }

    [Fact]
    public async Task A_request_past_a_limit_changes_nothing_and_fails_alone()
    {
        using var client = await nodes.ConnectToEmptyAsync();
        Expect(client, """
            mset a 1 b 1 -> +OK
            multi -> +OK
            incr a -> +QUEUED
            setrange b 32000000 x -> +QUEUED
            shardstore.getv c -> +QUEUED
            exec -> -EXECABORT Transaction discarded because of: CROSSSLOT…
            shardstore.cas c 0 1 -> :…
            mget a b c -> ["1", "1", "1"]
            """);
    }

    [Theory]
    [InlineData("strict", "incr done", "incrby done 0")]
    [InlineData("writes", "incr done", "incrby done 0")]
    [InlineData("writes", "rpush done 1", "llen done")]
    public async Task Other_clients_see_a_pipeline_in_order(string order, string announce, string read)
    {
        using var producer = await nodes.ConnectToEmptyAsync();
        using var worker = await nodes.Cluster.ConnectStandaloneAsync(1);
        Expect(producer, $"config set pipeline-order {order} -> +OK");
        for (var job = 1; job <= 10; job++)
        {
            var parts = Enumerable.Range(0, 40).Select(part => $"hset job{job} {part} {new string('x', 10_000)}");
            var sending = Task.Run(() => producer.Pipeline(parts.Append(announce)));
            while (worker.Call(read) != $":{job}" && !sending.IsCompleted)
            {
            }
            Safety.Reply(":40", worker.Call($"hlen job{job}"), "a job that was announced");
            await sending;
        }
        Expect(producer, "config set pipeline-order strict -> +OK");
    }
}
