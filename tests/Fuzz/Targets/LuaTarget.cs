using ShardStore.Lua;

namespace ShardStore.Fuzz.Targets;

/// <summary>Passes the input to one of the Lua runtime's parsers, through a script.</summary>
internal sealed class LuaTarget(string name, string code, params string[] corpus) : IFuzzTarget
{
    private static readonly LuaLimits s_limits = new(StepsMax: 200_000, BytesMax: 256 << 10);

    private readonly LuaState _state = new(BaseLibrary.CreateGlobals());

    public static LuaTarget[] All =>
    [
        new("lua", "assert(loadstring(...))(1, 'a')",
            "local t = {1, 2.5e1, x = 'a\\65', [0x10] = [==[b]==], ...} for k, v in pairs(t) do t[k] = v .. #t end",
            "local function f(n, ...) if n < 1 then return ... elseif n then return f(n - 1, -n ^ 2) end end f(9) --c",
            "local o = setmetatable({}, {__index = table}) repeat o:insert(1, #o % 3) until #o >= 9 o:sort()",
            "for i = 9,1,-2 do while not pcall(select, i, unpack({}, 1, 3)) or ('ab'):rep(i):sub(2) do break end end"),
        new("lua-pattern", "local s = 'k = (a(b)) 1 abab' s:find(...) s:gsub(..., '%1') for _ in s:gmatch(...) do end",
            "^(%w+)%s*=%s*(.-)$", "%b()()", "%f[%d][^a-c%]]+ ?(ab)%1"),
        new("lua-format", "string.format(..., 1.5, -2^63, 1e300, 0/0, 0)", "%5.2f %-+8d %#g %q %%", "%c%08x%e%.3s%o"),
        new("lua-struct", "struct.unpack(..., struct.pack(..., 2, 34, 5, -6, 7, 8)) pcall(struct.size, ...)",
            ">Bc2 <i3 !4 d", "xhLf", "Bc0s"),
        new("lua-json", "cjson.decode(cjson.encode(cjson.decode(...)))",
            """{"a": [1, -2.5e3, null, true, {}], "b": "\u00e9\ud83d\ude00\n"}""", "[[[0]], false]"),
        new("lua-msgpack", "cmsgpack.unpack(cmsgpack.pack(cmsgpack.unpack(...)))",
            "\u0082\u00a1a\u0093\u0001\u00c0\u00c3\u00d9\u0001b\u00cb12345678", "\u00dc\0\u0002\u00d1ab\u00ce1234"),
    ];

    public string Name => name;

    public IReadOnlyList<byte[]> Corpus { get; } = [.. corpus.Select(LuaValue.Encode)];

    public void Seal(byte[] input)
    {
        // There is no checksum.
    }

    public bool Read(byte[] input)
    {
        _state.Start(s_limits, randomSeed: 0);
        _state.Invoke(new LuaChunk(name, code, _state.Meter).Main, LuaValue.Decode(input));
        return true;
    }

    public bool IsRefusal(Exception error) => error is LuaException or LuaLimitException;
}
