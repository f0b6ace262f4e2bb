namespace ShardStore.Lua;

/// <summary>The arguments of a call to a built-in function, numbered from 1 as in Lua's error messages.</summary>
public readonly struct LuaCall(LuaState state, int at, int count)
{
    /// <summary>The number of values that a built-in function may return, as in Lua 5.1.</summary>
    internal const int ResultsMax = 8_000;

    public LuaState State => state;
    public LuaMeter Meter => state.Meter;
    public int Count => count;

    /// <summary>Returns nil for a missing argument.</summary>
    public LuaValue this[int number] => number <= count ? state.Stack[at + number] : default;

    public LuaValue Any(int number) => number <= count ? this[number] : throw BadArgument(number, "value expected");

    public string String(int number) => state.ToText(this[number]) ?? throw WrongType(number, "string");

    public double Number(int number) =>
        state.TryNumber(this[number], out var value) ? value : throw WrongType(number, "number");

    /// <summary>Truncates the number, and clamps it to 32 bits.</summary>
    public int Integer(int number) => (int)Number(number);

    public int Integer(int number, int fallback) => this[number].IsNil ? fallback : Integer(number);

    public LuaTable Table(int number) => this[number].Table ?? throw WrongType(number, "table");

    public LuaTable WritableTable(int number) => state.CheckWritable(Table(number));

    public LuaFunction Function(int number) => this[number].Function ?? throw WrongType(number, "function");

    public LuaValue Return(params ReadOnlySpan<LuaValue> results)
    {
        foreach (var result in results)
            state.Push(result);
        return LuaValue.Pushed;
    }

    /// <summary>Pushes the arguments from the given one on.</summary>
    public LuaValue ReturnArguments(int first) =>
        first > count ? LuaValue.Pushed : Return(state.Stack.AsSpan(at + first, count - first + 1));

    public LuaException BadArgument(int number, string reason) =>
        state.Error($"bad argument #{number} to '{((Builtin)this[0].Reference!).Name}' ({reason})");

    private LuaException WrongType(int number, string expected) =>
        BadArgument(number, $"{expected} expected, got {(number <= count ? this[number].TypeName : "no value")}");
}
