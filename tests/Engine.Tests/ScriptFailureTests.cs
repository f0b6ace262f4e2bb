namespace ShardStore.Engine.Tests;

public class ScriptFailureTests
{
    private const string Pop = "redis.call('lpop', '{b}jobs') ";

    private readonly ScriptedShard _shard = new();

    public ScriptFailureTests() => _shard.Replicas.Write("rpush {b}jobs 1 2");

    [Theory]
    [InlineData("redis.call('rpush', '{a}active', 1)", "non local key")]
    [InlineData("redis.pcall('get', '{a}')", "non local key")]
    [InlineData("redis.pcall('dbsize')", "covers several shards")]
    [InlineData("redis.pcall('set', '{b}' .. ('k'):rep(70000), 1)", "key is too long")]
    [InlineData("redis.pcall('rpush', '{b}', ('x'):rep(30 * 2^20))", "can be added at once")]
    [InlineData("redis.pcall('set', '{b}', ('x'):rep(61 * 2^20))", "60 MiB of writes")]
    [InlineData("redis.pcall('setrange', '{b}', 2^28, 'x')", "128 MiB of changed data")]
    [InlineData("redis.pcall('sort', '{b}jobs', 'by', '{b}*')", "BY option")]
    [InlineData("redis.call('setrange', '{b}', 9999, 'x') redis.pcall('lcs', '{b}', '{b}')", "memory for LCS")]
    [InlineData("redis.pcall('object', 'idletime', '{b}jobs')", "not available across shards")]
    [InlineData("redis.pcall('SWAPDB', 0, 1)", "'swapdb' covers several shards")]
    [InlineData("redis.pcall('MIGRATE')", "'MIGRATE' is not supported")]
    [InlineData("redis.pcall('ts.get', '{b}')", "'ts.get' is not supported")]
    [InlineData("redis.pcall('geosearch', '{b}', 'BYPOLYGON', 3, 0, 0, 1, 1)",
        "'geosearch bypolygon' is not supported")]
    [InlineData("redis.set_repl(redis.REPL_NONE)", "redis.set_repl")]
    [InlineData("coroutine.wrap(type)", "coroutine is not supported")]
    [InlineData("cjson.new()", "cjson.new is not supported")]
    public void A_failure_that_Redis_does_not_have_changes_nothing_even_if_it_is_caught(string code, string error)
    {
        var reply = _shard.Eval($"{Pop} pcall(function() {code} end) return 1");

        Assert.Contains(error, reply);
        Assert.EndsWith("; no changes were made", reply);
        Assert.Equal(":2", _shard.Replicas.Read("llen {b}jobs"));
    }

    [Theory]
    [InlineData("error('no')", "-ERR user_script:1: no")]
    [InlineData("redis.call('incr', '{b}jobs')", "-WRONGTYPE")]
    [InlineData("redis.call('nonsense')", "-ERR Unknown Redis command")]
    [InlineData("redis.call('get')", "-ERR Wrong number of args")]
    [InlineData("redis.call('set', '{b}', 1, 'nonsense')", "-ERR syntax error")]
    [InlineData("redis.call('eval', 'return 1', 0)", "-ERR This Redis command is not allowed")]
    [InlineData("redis.set_repl(9)", "-ERR Invalid replication flags")]
    public void A_failure_that_Redis_has_keeps_the_earlier_writes(string code, string error)
    {
        Assert.StartsWith(error, _shard.Eval(Pop + code));
        Assert.Equal(":1", _shard.Replicas.Read("llen {b}jobs"));
    }

    [Fact]
    public void A_rejected_script_takes_its_transaction_with_it()
    {
        var script = new EvalScript("redis.pcall('get', '{a}')"u8);

        var reply = _shard.Run(_shard.Request("shardstore.exec 0 2 2 lpop {b}jobs 3 eval code 0", script));

        Assert.StartsWith("-EXECABORT", reply);
        Assert.Equal(":2", _shard.Replicas.Read("llen {b}jobs"));
    }

    [Fact]
    public void A_rejected_script_does_not_change_what_the_others_of_its_entry_see()
    {
        List<Invocation> requests =
        [
            _shard.Request("redis.call('set', '{b}', 'kept')"),
            _shard.Request("redis.call('setrange', '{b}', 0, 'lo') redis.call('append', '{b}', 'st') cjson.new()"),
            _shard.Request("return redis.call('get', '{b}')"),
        ];

        Assert.Equal(3, _shard.Attempt(requests, ScriptBudget.Short).Count);
        Assert.Equal("$4\r\nkept", _shard.Replicas.Write(requests)[2]);
    }

    [Theory]
    [InlineData("return redis.call('blpop', '{b}jobs', 0)[2]", "$1\r\n1")]
    [InlineData("return redis.call('blpop', '{b}none', 0)", "$-1")]
    [InlineData("return redis.call('xread', 'block', 0, 'streams', '{b}none', 0)", "$-1")]
    public void A_blocking_command_returns_at_once(string code, string reply) => Assert.Equal(reply, _shard.Eval(code));
}
