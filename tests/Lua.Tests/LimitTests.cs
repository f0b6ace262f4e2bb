using Xunit;

namespace ShardStore.Lua.Tests;

public class LimitTests
{
    private const int BytesMax = 4 << 20;

    private static readonly LuaLimits s_limits = new(StepsMax: 20_000_000, BytesMax);

    [Theory]
    [InlineData("while true do end")]
    [InlineData("repeat until false")]
    [InlineData("for i = 1, 0, 0 do end")]
    [InlineData("for _ in type, 1 do end")]
    [InlineData("local function f() return f() end f()")]
    [InlineData("while true do pcall(function() while true do end end) end")]
    [InlineData("while true do pcall(error) end")]
    [InlineData("while true do loadstring('?') end")]
    [InlineData("('a'):rep(100):find(('a*'):rep(20) .. 'b')")]
    [InlineData("('a'):rep(500000):find(('a'):rep(200000) .. 'b', 1, true)")]
    [InlineData("('('):rep(500000):find('%b()')")]
    [InlineData("local t, s = {a = 1}, ('a'):rep(500000) while true do t[s] = 1 end")]
    [InlineData("local a, b = ('a'):rep(500000), ('a'):rep(500000) while a == b do end")]
    [InlineData("local s = ('1'):rep(500000) while s + 0 do end")]
    [InlineData("table.insert({}, -2^31, 1)")]
    public void Endless_work_ends_at_the_step_limit(string code) => AssertExceeds(LuaLimit.Steps, code);

    [Theory]
    [InlineData("local s = 'x' while true do s = s .. s end")]
    [InlineData("pcall(string.rep, 'abc', 2^31)")]
    [InlineData("local t = {} while true do t[#t + 1] = 1 end")]
    [InlineData("local t = {} for i = 1, 1e9 do t[-i] = 1 end")]
    [InlineData("local t while true do t = {t} end")]
    [InlineData("local f while true do local g = f f = function() return g end end")]
    [InlineData("local function f() return ('x'):rep(100000) == f() end f()")]
    [InlineData("local s = ('x'):rep(100000) .. 'y' local function f() s:gsub('y', f) end f()")]
    [InlineData("local t = {} for i = 1, 100 do t[i] = ('x'):rep(100000):gmatch('x') end")]
    [InlineData("local t = {} for i = 1, 100 do t[i] = loadstring(('a = 1 '):rep(1000)) end")]
    [InlineData("local s = ('x'):rep(10000) s:gsub('.', s)")]
    [InlineData("local t = {('x'):rep(1000)} for i = 1, 30 do t = {t, t} end cjson.encode(t)")]
    [InlineData("local t = {('x'):rep(1000)} for i = 1, 14 do t = {t, t} end cmsgpack.pack(t)")]
    [InlineData("cjson.decode('[' .. ('[],'):rep(100000) .. '1]')")]
    public void Growth_ends_at_the_memory_limit(string code)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        AssertExceeds(LuaLimit.Memory, code);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 16 * BytesMax);
    }

    [Theory]
    [InlineData("local function f() f() end f()")]
    [InlineData("local function f() pcall(f) end f()")]
    [InlineData("local function f() ('a'):gsub('a', f) end f()")]
    [InlineData("local function f() table.sort({1, 2}, f) end f()")]
    [InlineData("return setmetatable({}, {__index = function(t, k) return t[k] end}).x")]
    [InlineData("tostring(setmetatable({}, {__tostring = tostring}))")]
    [InlineData("cmsgpack.unpack(('\\145'):rep(100000))")]
    [InlineData("cjson.decode_max_depth(1e9) cjson.decode(('['):rep(100000))")]
    [InlineData("loadstring('local function f() return f()' .. ('+1'):rep(999) .. ' end f()')()")]
    [InlineData("loadstring('local function f() return' .. ('{'):rep(190) .. 'f()' .. ('}'):rep(190) .. 'end f()')()")]
    public void Recursion_ends_at_the_depth_limit_even_on_a_small_stack(string code)
    {
        Exception? failure = null;
        var thread = new Thread(() => failure = Record.Exception(() => Run(code, s_limits)), maxStackSize: 512 << 10);
        thread.Start();
        thread.Join();
        Assert.Equal(LuaLimit.Depth, Assert.IsType<LuaLimitException>(failure).Limit);
    }

    [Theory]
    [InlineData("(", "too many syntax levels")]
    [InlineData("1 .. ", "too many syntax levels")]
    [InlineData("1 + ", "too complex")]
    [InlineData("a.", "too complex")]
    public void Deep_source_code_is_a_syntax_error(string piece, string message) => Assert.Contains(message,
        Assert.Throws<LuaException>(() => Run("return " + string.Concat(Enumerable.Repeat(piece, 9_000)), s_limits))
            .Message);

    [Fact]
    public void Garbage_does_not_count_toward_the_memory_limit() =>
        Assert.Equal(5_000, Run("local s = '' for i = 1, 5000 do s = s .. 'x' end return #s", s_limits).Number);

    [Fact]
    public void The_host_can_stop_a_script() => Assert.Equal(LuaLimit.Stopped,
        Assert.Throws<LuaLimitException>(() => Run("while 1 do end", s_limits with { ShouldStop = () => true })).Limit);

    private static void AssertExceeds(LuaLimit limit, string code) =>
        Assert.Equal(limit, Assert.Throws<LuaLimitException>(() => Run(code, s_limits)).Limit);

    private static LuaValue Run(string code, LuaLimits limits)
    {
        var state = new LuaState(BaseLibrary.CreateGlobals());
        state.Start(limits, randomSeed: 0);
        return state.Invoke(new LuaChunk("test", code, state.Meter).Main);
    }
}
