namespace ShardStore.Engine.Tests;

public class ScriptMemoryTests
{
    private const string Table = "local t = {} for i = 1, 100000 do t['k' .. i] = i end ";
    private const string ManySteps = "for i = 1, 600000 do end ";

    [Fact]
    public void An_idle_state_keeps_nothing_of_its_last_call()
    {
        var shard = new ScriptedShard();
        shard.Replicas.Write("setrange {b} 2999999 x");
        var library = Function("", "local v = redis.call('get', '{b}') return #v");

        Assert.Equal(":3000000", shard.Call(library));

        Assert.InRange(shard.Memory.UsedBytes, 1, 100_000);
        var state = shard.Memory.Rent(library).State;
        Assert.Equal(0, state.Top);
        state.Top = 200;
        state.Meter.MeasureIdle();
        Assert.InRange(state.Meter.IdleBytes, 1, 100_000);
    }

    [Theory]
    [InlineData("")]
    [InlineData(ManySteps)]
    [InlineData("t.last = ('x'):rep(2^22) ")]
    public void A_large_library_keeps_its_state_and_a_repeated_attempt_changes_it_once(string work)
    {
        var shard = new ScriptedShard();
        var library = Function(Table + "local calls = 0 ", $"calls = calls + 1 t.k1 = t.k1 + 1 {work} "
            + "return calls * 100 + t.k1");

        Assert.All(Enumerable.Range(1, 10), call => Assert.Equal($":{(call * 101) + 1}", shard.Call(library)));
        Assert.InRange(shard.Memory.UsedBytes, 5 << 20, 60 << 20);
    }

    [Fact]
    public void A_table_that_a_stopped_attempt_has_half_filled_is_not_used()
    {
        var library = Function("local t ", "if not t then t = {} for i = 1, 200000 do t[i] = i end end return #t");
        var large = Function("local t = {} ", "if #t == 0 then for i = 1, 200000 do t[i] = i end end return #t");

        Assert.Equal(":200000", new ScriptedShard().Call(library));
        Assert.Equal(":200000", new ScriptedShard().Call(large));
    }

    [Fact]
    public void The_states_that_have_been_idle_longest_make_room()
    {
        var shard = new ScriptedShard { Memory = new ScriptMemory(16 << 20) };
        var libraries = Enumerable.Range(0, 20)
            .Select(_ => Function("local calls, s = 0 ", "s = s or ('x'):rep(2^20) calls = calls + 1 return calls"))
            .ToArray();

        Assert.All(libraries, library => Assert.Equal(":1", shard.Call(library)));

        Assert.InRange(shard.Memory.UsedBytes, 8 << 20, 16 << 20);
        Assert.Equal(":2", shard.Call(libraries[^2]));
        Assert.Equal(":1", shard.Call(libraries[0]));
        Array.ForEach(libraries, shard.Memory.Retire);
        Assert.Equal(":1", shard.Call(libraries[0]));
        Assert.Equal(0, shard.Memory.UsedBytes);
    }

    [Theory]
    [InlineData("local s = ('x'):rep(2^22)")]
    [InlineData("for i = 1, 8 do redis.call('setrange', '{b}' .. i, 2^20, 'x') end")]
    public void A_script_is_rejected_while_others_use_the_memory_that_it_needs(string code)
    {
        var shard = new ScriptedShard { Memory = new ScriptMemory(16 << 20) };
        var others = 0L;
        Assert.True(shard.Memory.TryResize(ref others, 10 << 20));

        Assert.StartsWith("-ERR the scripts running on this node need more than their 16 MiB",
            shard.Eval($"redis.call('incr', '{{b}}') pcall(function() {code} end)"));

        shard.Memory.TryResize(ref others, 0);
        Assert.Equal(":1", shard.Eval($"{code} return redis.call('incr', '{{b}}')"));
        Assert.InRange(shard.Memory.UsedBytes, 1, 100_000);
    }

    [Fact]
    public void Garbage_does_not_exhaust_the_budget() => Assert.Equal(":1",
        new ScriptedShard { Memory = new ScriptMemory(4 << 20) }
            .Eval("for i = 1, 100 do local s = ('x'):rep(2^18) end return 1"));

    [Fact]
    public void Loading_a_library_counts_toward_the_budget()
    {
        var (memory, source) = (new ScriptMemory(4 << 20), Function(Table, "").Source);

        Assert.Contains("4 MiB", Assert.Throws<CommandException>(() => FunctionLibrary.Load(source, memory)).Message);
        Assert.Equal(0, memory.UsedBytes);
    }

    private static FunctionLibrary Function(string topLevel, string body) =>
        ScriptedShard.Library($"{topLevel} redis.register_function('f', function() {body} end)");
}
