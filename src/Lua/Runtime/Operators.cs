using System.Runtime.CompilerServices;

namespace ShardStore.Lua;

/// <summary>The general cases of Lua's operators, with coercions and metamethods (section 2.8 of the manual).</summary>
internal static class Operators
{
    private const int MetatableChainMax = 100;
    private const int StepsPerConversion = 40;

    private static readonly TableKey s_index = new("__index");

    public static LuaTable? MetatableOf(LuaValue value) =>
        value.String is null ? value.Table?.Metatable : StringLibrary.Metatable;

    public static LuaValue Metamethod(LuaValue value, string name) => MetatableOf(value)?[name] ?? LuaValue.Nil;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static bool TryNumber(this LuaState state, LuaValue value, out double number)
    {
        number = value.Number;
        return value.IsNumber || (value.String is { } text && state.TryParse(text, out number));
    }

    private static bool TryParse(this LuaState state, string text, out double number)
    {
        state.Meter.Charge(StepsPerConversion + text.Length);
        return LuaNumber.TryParse(text, out number);
    }

    public static string? ToText(this LuaState state, LuaValue value)
    {
        var text = value.ToText();
        if (value.IsNumber)
        {
            state.Meter.Charge(StepsPerConversion);
            state.Meter.AllocateString(text!.Length);
        }
        return text;
    }

    public static LuaValue Index(this LuaState state, LuaValue target, in TableKey key, Expression? origin = null)
    {
        for (var i = 0; i < MetatableChainMax; i++)
        {
            if (target.Table?.Get(key) is { IsNil: false } value)
                return value;
            var handler = MetatableOf(target)?.Get(s_index) ?? LuaValue.Nil;
            if (handler.IsNil)
                return target.Table is null ? throw state.TypeError("index", target, origin) : LuaValue.Nil;
            if (handler.Function is not null)
                return state.Invoke(handler, target, key.Value);
            state.Meter.Charge(10);
            (target, origin) = (handler, null);
        }
        throw state.Error("loop in gettable");
    }

    public static void SetIndex(this LuaState state, LuaValue target, LuaValue key, LuaValue value, Expression? origin)
    {
        for (var i = 0; i < MetatableChainMax; i++)
        {
            var handler = Metamethod(target, "__newindex");
            if (target.Table is { } table && (handler.IsNil || !table[key].IsNil))
            {
                state.RawSet(table, key, value);
                return;
            }
            if (handler.IsNil)
                throw state.TypeError("index", target, origin);
            if (handler.Function is not null)
            {
                state.Invoke(handler, target, key, value);
                return;
            }
            state.Meter.Charge(10);
            (target, origin) = (handler, null);
        }
        throw state.Error("loop in settable");
    }

    public static void RawSet(this LuaState state, LuaTable table, LuaValue key, LuaValue value)
    {
        if (key.IsNil || double.IsNaN(key.Number))
            throw state.OperatorError(key.IsNil ? "table index is nil" : "table index is NaN");
        state.CheckWritable(table)[key] = value;
    }

    public static LuaTable CheckWritable(this LuaState state, LuaTable table) =>
        table.IsReadOnly ? throw state.OperatorError("Attempt to modify a readonly table") : table;

    public static bool TryMetamethod(
        this LuaState state, string name, LuaValue left, LuaValue right, out LuaValue result)
    {
        var handler = Metamethod(left, name) is { IsNil: false } first ? first : Metamethod(right, name);
        result = handler.IsNil ? handler : state.Invoke(handler, left, right);
        return !handler.IsNil;
    }

    public static bool RawEquals(this LuaState state, LuaValue left, LuaValue right)
    {
        if (left.String is { } text && text.Length == right.String?.Length)
            state.Meter.Charge(text.Length / 8);
        return left.RawEquals(right);
    }

    public static bool AreEqual(this LuaState state, LuaValue left, LuaValue right) => state.RawEquals(left, right)
        || (left.Table?.Metatable is not null && state.CompareBy("__eq", left, right) == true);

    public static bool IsLess(this LuaState state, LuaValue left, LuaValue right, bool orEqual = false)
    {
        if (left.IsNumber && right.IsNumber)
            return orEqual ? left.Number <= right.Number : left.Number < right.Number;
        if (left.String is { } one && right.String is { } other)
        {
            state.Meter.Charge(Math.Min(one.Length, other.Length) / 8);
            return string.CompareOrdinal(one, other) < (orEqual ? 1 : 0);
        }
        var result = orEqual ? state.CompareBy("__le", left, right) ?? !state.CompareBy("__lt", right, left)
            : state.CompareBy("__lt", left, right);
        return result ?? throw state.OperatorError(left.TypeName == right.TypeName
            ? $"attempt to compare two {left.TypeName} values"
            : $"attempt to compare {left.TypeName} with {right.TypeName}");
    }

    public static LuaException TypeError(this LuaState state, string action, LuaValue value, Expression? origin) =>
        state.OperatorError(origin?.Description is { } name
            ? $"attempt to {action} {name} (a {value.TypeName} value)"
            : $"attempt to {action} a {value.TypeName} value");

    /// <summary>The message has no position if a built-in function has applied the operator.</summary>
    private static LuaException OperatorError(this LuaState state, string message) =>
        state.Raise(state.Where(0) + message);

    /// <summary>Returns null unless both operands have the same metamethod.</summary>
    private static bool? CompareBy(this LuaState state, string name, LuaValue left, LuaValue right) =>
        Metamethod(left, name) is { IsNil: false } handler && handler.RawEquals(Metamethod(right, name))
            ? state.Invoke(handler, left, right).IsTrue : null;
}
