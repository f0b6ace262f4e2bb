using System.Text;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;
using ShardStore.Tests.Redis;

namespace ShardStore.Cluster.Tests.Commands;

/// <summary>Scripts on a real node with two shards. The keys with the tags {a} and {b} lie on different ones.</summary>
public sealed class ScriptTests(ScriptTests.OneNode node) : IClassFixture<ScriptTests.OneNode>
{
    private const string Increment = "eval \"return redis.call('incr', KEYS[1])\" 1";

    /// <summary>Takes little time, but so many steps that the script is repeated with each budget.</summary>
    private const string ManySteps = "local s = ('x'):rep(2^16) for i = 1, 700 do s:find('y') end";

    [Theory]
    [InlineData("return {1.9, 'a', true, false, {ok = 'fine'}, nil, 2}", "[:1, \"a\", :1, nil, +fine]")]
    [InlineData("redis.call('set', '{a}n', 2^53 - 1) return redis.call('get', '{a}n')", "\"9007199254740991\"")]
    [InlineData("redis.setresp(3) redis.call('zadd', '{a}z', 2, 'm') return redis.call('zscore', '{a}z', 'm').double",
        ":2")]
    [InlineData("return redis.pcall('get', '{b}')", "-ERR Script attempted to access a non local key")]
    [InlineData("return redis.pcall('flushall')", "-ERR 'flushall' covers several shards")]
    [InlineData("return redis.pcall('set', '{a}' .. ('k'):rep(70000), 1)", "-ERR key is too long")]
    [InlineData("return redis.pcall('shardstore.effects', 1)", "-ERR Unknown Redis command")]
    [InlineData("return redis.pcall('eval', 'return 1', 0)", "-ERR This Redis command is not allowed")]
    [InlineData("return io", "-ERR user_script:1: Script attempted to access nonexistent global variable 'io' script")]
    [InlineData("return +", "-ERR Error compiling script")]
    [InlineData("redis.call('incr', '{a}long') " + ManySteps + " return redis.call('incr', '{a}long')", ":2")]
    public async Task A_script_gets_its_reply(string code, string reply)
    {
        using var client = await node.ConnectAsync();
        Assert.StartsWith(reply, client.Call($"eval \"{code}\" 1 {{a}}"));
    }

    [Theory]
    [InlineData("string.rep('x', 1e9)", "128 MiB of memory")]
    [InlineData("local function f() f() end f()", "2000 nested calls")]
    [InlineData("redis.call('setrange', KEYS[1], 2^28, 'x')", "128 MiB of changed data")]
    public async Task A_script_that_exceeds_a_limit_leaves_no_write_and_no_message(string code, string limit)
    {
        using var client = await node.ConnectAsync();
        using var subscriber = await node.ConnectAsync();
        subscriber.Call("subscribe news");

        var reply = client.Call("eval \"redis.call('set', KEYS[1], 1) redis.call('publish', 'news', 'discarded') "
            + $"pcall(function() {code} end)\" 1 limited");

        Assert.StartsWith($"-ERR the script exceeded the limit of {limit}", reply);
        Assert.Equal(":0", client.Call("exists limited"));
        // This one is repeated in the background, and must publish only once.
        client.Call($"eval \"redis.call('publish', 'news', 'kept') {ManySteps}\" 0");
        client.Call("publish news last");
        Assert.Contains("kept", subscriber.Read());
        Assert.Contains("last", subscriber.Read());
    }

    [Theory]
    [InlineData("'rpush', '{b}', 1", "-ERR Script attempted to access a non local key")]
    [InlineData("'scan', 0", "-ERR 'scan' covers several shards and is not allowed from script")]
    [InlineData("'cluster', 'nodes'", "-ERR This Redis command is not allowed from script: 'cluster nodes' is not")]
    public async Task A_call_that_only_Redis_would_execute_leaves_no_write_and_no_message(string call, string error)
    {
        using var client = await node.ConnectAsync();
        using var subscriber = await node.ConnectAsync();
        subscriber.Call("subscribe jobs");
        var script = "eval \"redis.call('set', KEYS[1], 1) redis.call('publish', 'jobs', 'discarded') "
            + $"redis.pcall({call})\" 1 {{a}}undone";

        Assert.StartsWith(error, client.Call(script));
        Assert.StartsWith("-EXECABORT", Transaction(client, "set {a}undone 1", "publish jobs discarded", script));

        Assert.Equal(":0", client.Call("exists {a}undone"));
        client.Call("publish jobs last");
        Assert.Contains("last", subscriber.Read());
    }

    [Fact]
    public async Task An_endless_script_does_not_stall_another_shard_and_can_be_killed()
    {
        using var client = await node.ConnectAsync();
        using var other = await node.ConnectAsync();
        client.SendRaw("eval \"redis.call('set', KEYS[1], 1) while true do redis.call('time') end\" 1 {a}endless\r\n");

        await Waiting.WatchAsync(
            () => Task.FromResult(
                other.Call($"{Increment} {{b}}served")[0] == ':' && other.Call("script kill") == "+OK"),
            Waiting.EndTimeout, () => "the script was never running");

        Assert.StartsWith("-ERR Script killed by user", client.Read());
        Assert.Equal(":0", client.Call("exists {a}endless"));
    }

    [Fact]
    public async Task A_transaction_keeps_the_writes_before_a_Lua_error_but_none_after_a_limit()
    {
        using var client = await node.ConnectAsync();
        Assert.StartsWith("[:1, :2, \"2\", -ERR user_script:1: no", Transaction(client,
            "incr t", $"{Increment} t", "get t", "eval \"redis.call('incr', 't') error('no')\" 0"));
        Assert.StartsWith("-EXECABORT", Transaction(client, "incr t", "eval \"string.rep('x', 1e9)\" 0"));
        client.Call("watch t");
        Assert.Equal(":4", client.Call($"{Increment} t"));
        Assert.StartsWith("nil", Transaction(client, $"{Increment} t"));
        Assert.Equal("\"4\"", client.Call("get t"));
    }

    [Fact]
    public async Task A_retry_gets_the_recorded_reply_even_if_the_node_does_not_know_the_script()
    {
        using var client = await node.ConnectAsync();
        Assert.Equal(":1", client.Call($"shardstore.once 7 0 1 {Increment} once"));
        Assert.Equal(":1", client.Call($"shardstore.once 7 0 1 {Increment} once"));
        Assert.Equal(":1", client.Call("shardstore.once 7 0 1 evalsha unknown 1 once"));
        Assert.Equal(":2", client.Call($"shardstore.once 7 0 2 {Increment} once"));
        const string large = "shardstore.once 7 0 3 eval \"return ('x'):rep(5000)\" 1 once";
        Assert.Equal(5002, client.Call(large).Length);
        Assert.Equal(5002, client.Call("shardstore.once 7 0 3 evalsha unknown 1 once").Length);
    }

    [Fact]
    public async Task Each_call_needs_the_permissions_of_the_user()
    {
        using var admin = await node.ConnectAsync();
        using var client = await node.ConnectAsync();
        Assert.Equal("+OK", admin.Call("acl setuser app on nopass ~{a}own resetchannels +eval +incr +publish"));
        client.Call("auth app any");

        Assert.Equal(":1", client.Call($"{Increment} {{a}}own"));
        Assert.StartsWith("-NOPERM", client.Call($"{Increment} {{a}}other"));
        foreach (var denied in (string[])["'del', KEYS[1]", "'incr', '{a}other'", "'publish', 'news', 1"])
            Assert.StartsWith("-ERR The user executing", client.Call($"eval \"redis.call({denied})\" 1 {{a}}own"));
        Assert.Contains("\"context\", \"lua\", \"object\", \"news\"", admin.Call("acl log 1"));
    }

    /// <summary>Long scripts, large effects and large writes each take another path into the log.</summary>
    [Fact]
    public async Task A_pipeline_of_scripts_and_other_commands_keeps_its_order()
    {
        using var client = await node.ConnectAsync();
        var random = new Random(1);
        string[] works = [ManySteps, "redis.call('set', '{a}big', ('x'):rep(2^20))"];
        var lines = Enumerable.Range(0, 300).Select(_ => random.Next(100) switch
        {
            < 4 and var rare => $"eval \"{works[rare % 2]} return redis.call('rpush', KEYS[1], 1)\" 1 {{a}}list",
            < 6 => "rpush {a}list LARGE",
            < 40 => "eval \"return redis.call('rpush', KEYS[1], 1)\" 1 {a}list",
            < 60 => "eval_ro \"return redis.call('llen', KEYS[1])\" 1 {a}list",
            < 80 => "rpush {a}list 1",
            _ => "llen {a}list",
        }).ToArray();
        byte[] large = [.. "*3\r\n$5\r\nrpush\r\n$7\r\n{a}list\r\n$1100000\r\n"u8, .. new byte[1_100_000], .. "\r\n"u8];

        client.SendRaw([.. lines.SelectMany(line => line.Contains("LARGE") ? large : RespClient.Encode(line))]);

        var length = 0;
        foreach (var line in lines)
            Assert.Equal($":{(line.Contains("rpush") ? ++length : length)}", client.Read());
    }

    [Fact]
    public async Task The_replicated_writes_have_the_results_that_the_script_saw()
    {
        using var client = await node.ConnectAsync();
        var seen = client.Call("eval \"for i = 1, 500 do redis.call('sadd', KEYS[1], i) end "
            + "redis.call('srandmember', KEYS[1]) redis.call('spop', KEYS[1], 490) "
            + "redis.call('set', KEYS[2], ('x'):rep(2^21)) redis.call('set', KEYS[2], math.random(), 'ex', 1000) "
            + "return {redis.call('smembers', KEYS[1]), redis.call('pexpiretime', KEYS[2]), "
            + "redis.call('shardstore.getv', KEYS[2])}\" 2 {a}set {a}value");

        Assert.Equal(seen, Transaction(client, "smembers {a}set", "pexpiretime {a}value", "shardstore.getv {a}value"));
    }

    [Fact]
    public async Task Stored_code_can_be_loaded_called_dumped_and_deleted()
    {
        using var client = await node.ConnectAsync();
        var digest = client.Call("script load return(7)");
        Assert.Equal(":7", client.Call($"evalsha_ro {digest} 0"));
        Assert.Equal("+OK", client.Call("script flush"));
        Assert.StartsWith("-NOSCRIPT", client.Call($"evalsha {digest} 0"));

        const string load = "function load \"#!lua name=a\\nredis.register_function('f', function() return 8 end)\"";
        Assert.Equal("\"a\"", client.Call(load));
        Assert.Equal("\"a\"", client.Call(load));
        Assert.Equal("-ERR Library 'a' already exists", client.Call(load.Replace('8', '9')));
        var payload = Encoding.Latin1.GetBytes(client.Call("function dump")[1..^1]);
        Assert.Equal("+OK", client.Call("function delete a"));
        Assert.Equal("-ERR Function not found", client.Call("fcall f 0"));
        Assert.Equal("+OK", client.Call([.. "function"u8], [.. "restore"u8], payload));
        Assert.Equal(":8", client.Call("fcall f 0"));
    }

    private static string Transaction(RespClient client, params string[] lines)
    {
        client.Call("multi");
        Assert.All(lines, line => Assert.Equal("+QUEUED", client.Call(line)));
        return client.Call("exec");
    }

    public sealed class OneNode : IAsyncLifetime
    {
        private LiveCluster _cluster = null!;

        public async ValueTask InitializeAsync() => _cluster = await LiveCluster.StartAsync(
            new ClusterShape { Nodes = 1, Replicas = 1, Shards = 2, Loops = 1 });

        public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

        internal Task<RespClient> ConnectAsync() => _cluster.ConnectAsync();
    }
}
