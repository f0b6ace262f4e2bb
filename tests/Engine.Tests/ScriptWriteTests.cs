using ShardStore.Tests;

namespace ShardStore.Engine.Tests;

[Trait("Category", Categories.Slow)]
public class ScriptWriteTests
{
    private const string SetBits = "for i = 1, 3000 do redis.call('setbit', '{b}', 2^23 - i, 1) end "
        + "return redis.call('bitcount', '{b}')";

    [Theory]
    [InlineData(SetBits, ":3000")]
    [InlineData("for i = 1, 20000 do redis.call('append', '{b}', ('x'):rep(100)) end "
        + "return redis.call('strlen', '{b}')", ":2000000")]
    [InlineData("for i = 1, 3000 do redis.call('setrange', '{b}', i * 1000, 'a') end "
        + "return redis.call('bitcount', '{b}')", ":9000")]
    [InlineData("for i = 1, 3000 do redis.call('bitfield', '{b}', 'incrby', 'u16', 2^23, 1) end "
        + "return redis.call('bitfield', '{b}', 'get', 'u16', 2^23)[1]", ":3000")]
    [InlineData("for i = 1, 20000 do redis.call('pfadd', '{b}', i) end "
        + "return math.abs(redis.call('pfcount', '{b}') - 20000) < 500", ":1")]
    [InlineData("for i = 1, 40000 do redis.call('zincrby', '{b}', 1, i % 4000) end "
        + "return redis.call('zcount', '{b}', 10, 10)", ":4000")]
    public void A_record_that_is_rewritten_many_times_counts_once(string code, string reply) =>
        Assert.Equal(reply, new ScriptedShard().Eval(code));

    [Fact]
    public void Rewrites_are_limited_while_a_replica_may_store_each_of_them() =>
        Assert.Contains("2 GiB of rewritten values, which applies when it changes more than 64 MiB",
            new ScriptedShard { Level = CommandLevel.Release14 }
                .Eval("redis.call('setrange', '{b}large', 2^26, 'x') " + SetBits));

    [Fact]
    public void A_script_moves_a_large_backlog_within_the_budget_of_a_small_node()
    {
        var shard = new ScriptedShard { Memory = new ScriptMemory(256 << 20) };
        shard.Eval("for i = 1, 3500 do redis.call('zadd', '{b}due', i, ('x'):rep(10000) .. i) end");

        Assert.Equal(":3500", shard.Eval("local due = redis.call('zrange', '{b}due', 0, -1) "
            + "for i = 1, #due, 100 do redis.call('rpush', '{b}ready', unpack(due, i, i + 99)) end "
            + "return redis.call('zremrangebyrank', '{b}due', 0, -1)"));
        Assert.Equal(":3500", shard.Replicas.Read("llen {b}ready"));
    }

    [Fact]
    public void A_large_entry_holds_no_other_request_so_that_it_can_be_split()
    {
        var shard = new ScriptedShard();
        List<Invocation> requests =
            [shard.Request("redis.call('set', '{b}', ('x'):rep(2^20))"), Replicas.Request("get {b}")];

        Assert.Equal(1, shard.Attempt(requests, ScriptBudget.Medium).Count);
    }

    [Fact]
    public void A_transaction_stores_a_value_once_however_often_it_changes_it()
    {
        var shard = new Replicas();
        var commands = string.Concat(Enumerable.Range(0, 200).Select(i => $" 4 setbit k {8_000_000 + i} 1"));
        var transaction = Replicas.Request("shardstore.exec 0 200" + commands);
        var before = GC.GetAllocatedBytesForCurrentThread();

        shard.Write([transaction]);

        // The test's store allocates a copy of each value that it receives.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 30_000_000);
        Assert.Equal(":200", shard.Read("bitcount k"));
        Assert.True(shard.AreEqual);
    }

    /// <summary>Single commands on strings bypass the write buffer, so they are an independent reference.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_transaction_has_the_effect_of_its_commands_one_by_one(int seed)
    {
        var random = new Random(seed);
        var lines = Enumerable.Range(0, 1_000).Select(_ => RandomCommand(random)).ToArray();
        var (single, together) = (new Replicas(), new Replicas());

        var replies = lines.Select(line => single.Write(line)[0]).ToArray();
        var reply = together.Write($"shardstore.exec 0 {lines.Length} "
            + string.Join(' ', lines.Select(line => $"{line.Split(' ').Length} {line}")))[0];

        Assert.Equal($"*{lines.Length}\r\n{string.Join("\r\n", replies)}", reply);
        Assert.All(Enumerable.Range(0, 4), key => Assert.Equal(single.Read($"get {key}"), together.Read($"get {key}")));
        Assert.True(together.AreEqual);
    }

    private static string RandomCommand(Random random)
    {
        var (key, offset) = (random.Next(4), random.Next(1 << random.Next(19)));
        return random.Next(40) switch
        {
            < 8 => $"append {key} {random.NextInt64()}",
            < 16 => $"setrange {key} {offset} {random.Next()}",
            < 24 => $"setbit {key} {offset} {random.Next(2)}",
            < 28 => $"bitfield {key} incrby u8 {offset} 77",
            < 32 => $"bitcount {key}",
            < 34 => $"set {key} short px 1000",
            34 => $"pttl {key}",
            35 => $"copy {key} {(key + 1) % 4} replace",
            36 => $"rpush {key} element",
            < 39 => $"del {key}",
            _ => "flushall",
        };
    }
}
