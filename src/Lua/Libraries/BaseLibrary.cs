using System.Runtime.CompilerServices;

namespace ShardStore.Lua;

/// <summary>The global functions and libraries that Redis gives to scripts. None of them reaches the host.</summary>
public static class BaseLibrary
{
    private const int ChunkNameLengthMax = 43;

    private static readonly Builtin s_next = new("next", Next);
    private static readonly Builtin s_nextElement = new("?", NextElement);

    /// <summary>The table and everything in it are read-only for Lua code.</summary>
    public static LuaTable CreateGlobals()
    {
        var globals = LuaTable.Library(
            ("assert", Assert), ("error", Error), ("pcall", ProtectedCall), ("xpcall", CallWithHandler),
            ("select", Select), ("unpack", Unpack), ("tonumber", ToNumber), ("tostring", ToText),
            ("getmetatable", GetMetatable), ("setmetatable", SetMetatable), ("rawset", RawSet),
            ("load", Load), ("collectgarbage", CollectGarbage),
            ("type", call => call.Any(1).TypeName),
            ("pairs", call => call.Return(s_next, call.Table(1), LuaValue.Nil)),
            ("ipairs", call => call.Return(s_nextElement, call.Table(1), 0)),
            ("rawget", call => call.Table(1)[call.Any(2)]),
            ("rawequal", call => call.State.RawEquals(call.Any(1), call.Any(2))),
            ("loadstring", call => Compile(call, call.String(1), call.String(call[2].IsNil ? 1 : 2))),
            ("gcinfo", call => call.Meter.Measure() / 1024));
        globals["next"] = s_next;
        globals["_G"] = globals;
        globals["_VERSION"] = "Lua 5.1";
        globals["string"] = StringLibrary.Table;
        globals["table"] = TableLibrary.Table;
        globals["math"] = MathLibrary.Table;
        globals["bit"] = BitLibrary.Table;
        globals["struct"] = StructLibrary.Table;
        globals["cjson"] = JsonLibrary.Table;
        globals["cmsgpack"] = MessagePackLibrary.Table;
        return globals;
    }

    private static LuaValue Assert(LuaCall call) => call.Any(1).IsTrue ? call.ReturnArguments(1)
        : throw call.State.Error(call[2].IsNil ? "assertion failed!" : call.String(2));

    private static LuaValue Error(LuaCall call) => throw call.State.Raise(
        call.Integer(2, 1) is > 0 and var level && call[1].ToText() is { } message
            ? call.State.Where(level) + message : call[1]);

    /// <summary>As in Redis, an error table from redis.call is reduced to its message.</summary>
    private static LuaValue ProtectedCall(LuaCall call)
    {
        var (state, at) = (call.State, call.State.Top);
        call.Return(true, call.Any(1));
        call.ReturnArguments(2);
        if (state.TryCall(at + 1))
            return LuaValue.Pushed;
        var error = state.Stack[at + 1];
        state.Top = at;
        return call.Return(false, error.Table?["err"].String ?? error);
    }

    private static LuaValue CallWithHandler(LuaCall call)
    {
        var (state, at, handler) = (call.State, call.State.Top, call.Any(2));
        call.Return(true, call[1]);
        if (state.TryCall(at + 1))
            return LuaValue.Pushed;
        state.Stack[at] = handler;
        var isHandled = state.TryCall(at);
        var result = state.PopFirst(at);
        return call.Return(false, isHandled ? result : "error in error handling");
    }

    private static LuaValue Select(LuaCall call)
    {
        if (call[1].String is ['#', ..])
            return call.Count - 1;
        var index = call.Integer(1);
        index = index < 0 ? call.Count + index : Math.Min(index, call.Count);
        return index >= 1 ? call.ReturnArguments(index + 1) : throw call.BadArgument(1, "index out of range");
    }

    private static LuaValue Unpack(LuaCall call)
    {
        var table = call.Table(1);
        long first = call.Integer(2, 1), last = call.Integer(3, table.Length);
        if (last - first + 1 + call.Count > LuaCall.ResultsMax)
            throw call.State.Error("too many results to unpack");
        for (var i = first; i <= last; i++)
            call.State.Push(table[i]);
        return LuaValue.Pushed;
    }

    private static LuaValue Next(LuaCall call)
    {
        var table = call.Table(1);
        var position = table.PositionAfter(call[2]);
        if (position < 0)
            throw call.State.Raise("invalid key to 'next'");
        return table.MoveNext(ref position, out var key, out var value) ? call.Return(key, value) : LuaValue.Nil;
    }

    private static LuaValue NextElement(LuaCall call)
    {
        var index = call.Number(2) + 1;
        return call.Table(1)[index] is { IsNil: false } value ? call.Return(index, value) : call.Return();
    }

    private static LuaValue ToNumber(LuaCall call)
    {
        var radix = call.Integer(2, 10);
        if (radix == 10)
            return call.State.TryNumber(call.Any(1), out var number) ? number : LuaValue.Nil;
        var text = call.String(1);
        if (radix is < 2 or > 36)
            throw call.BadArgument(2, "base out of range");
        call.Meter.Charge(text.Length);
        var digits = text.AsSpan().Trim();
        if (radix == 16 && digits is ['0', 'x' or 'X', ..])
            digits = digits[2..];
        return LuaNumber.TryParseDigits(digits, radix, out var value) ? value : LuaValue.Nil;
    }

    private static LuaValue ToText(LuaCall call)
    {
        var value = call.Any(1);
        if (value.Table?.Metatable?["__tostring"] is { IsNil: false } handler)
            return call.State.Invoke(handler, value);
        return call.State.ToText(value) ?? value switch
        {
            { IsNil: true } => "nil",
            { IsBoolean: true } => value.IsTrue ? "true" : "false",
            { TypeName: "userdata" } => "userdata: (nil)",
            _ => call.State.NewString($"{value.TypeName}: 0x{RuntimeHelpers.GetHashCode(value.Reference):x8}"),
        };
    }

    private static LuaValue GetMetatable(LuaCall call) =>
        Operators.Metamethod(call.Any(1), "__metatable") is { IsNil: false } substitute
            ? substitute : Operators.MetatableOf(call[1]);

    private static LuaValue SetMetatable(LuaCall call)
    {
        var table = call.WritableTable(1);
        if (call.Count < 2 || call[2] is { IsNil: false, Table: null })
            throw call.BadArgument(2, "nil or table expected");
        if (!Operators.Metamethod(table, "__metatable").IsNil)
            throw call.State.Error("cannot change a protected metatable");
        table.Metatable = call[2].Table;
        return table;
    }

    private static LuaValue RawSet(LuaCall call)
    {
        call.State.RawSet(call.Table(1), call.Any(2), call.Any(3));
        return call[1];
    }

    /// <summary>Garbage does not count toward the limit, so a script has nothing to collect or to tune.</summary>
    private static LuaValue CollectGarbage(LuaCall call) => (call[1].IsNil ? "collect" : call.String(1)) switch
    {
        "count" => call.Meter.Measure() / 1024d,
        "step" => true,
        "collect" or "stop" or "restart" or "setpause" or "setstepmul" => 0,
        var option => throw call.BadArgument(1, $"invalid option '{option}'"),
    };

    private static LuaValue Load(LuaCall call)
    {
        var source = new LuaBuffer(call.Meter);
        while (call.State.Invoke(call.Function(1)).ToText() is { Length: > 0 } piece)
            source.Append(piece);
        return Compile(call, source.Finish(), call[2].String ?? "=(load)");
    }

    private static LuaValue Compile(LuaCall call, string source, string name)
    {
        var shown = name[..Math.Min(name.Length, ChunkNameLengthMax)].Split('\n', '\r')[0];
        shown = shown is ['=' or '@', ..] ? shown[1..] : $"[string \"{shown}{(shown == name ? "" : "...")}\"]";
        var at = call.State.Top;
        call.State.Push(new Builtin("load", inner => new LuaChunk(shown, source, inner.Meter).Main));
        return call.State.TryCall(at) ? LuaValue.Pushed : call.Return(LuaValue.Nil, call.State.PopFirst(at));
    }
}
