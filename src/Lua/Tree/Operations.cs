namespace ShardStore.Lua;

internal sealed class Arithmetic(char symbol, Expression left, Expression right, int line) : Expression
{
    public override LuaValue Evaluate(LuaState state)
    {
        var one = left.Evaluate(state);
        var other = one.IsNumber ? right.Evaluate(state) : right.EvaluateAfter(state, one);
        return one.IsNumber && other.IsNumber ? Apply(one.Number, other.Number) : Coerce(state, one, other);
    }

    private double Apply(double one, double other) => symbol switch
    {
        '+' => one + other,
        '-' => one - other,
        '*' => one * other,
        '/' => one / other,
        '%' => one - (Math.Floor(one / other) * other),
        _ => Math.Pow(one, other),
    };

    private LuaValue Coerce(LuaState state, LuaValue one, LuaValue other)
    {
        var isLeftValid = state.TryNumber(one, out var first);
        if (isLeftValid && state.TryNumber(other, out var second))
            return Apply(first, second);
        state.Frame.Line = line;
        var name = symbol switch
        {
            '+' => "__add",
            '-' => "__sub",
            '*' => "__mul",
            '/' => "__div",
            '%' => "__mod",
            _ => "__pow",
        };
        return state.TryMetamethod(name, one, other, out var result) ? result
            : throw state.TypeError("perform arithmetic on", isLeftValid ? other : one, isLeftValid ? right : left);
    }
}

internal sealed class Comparison(string symbol, Expression left, Expression right, int line) : Expression
{
    public override LuaValue Evaluate(LuaState state)
    {
        var one = left.Evaluate(state);
        var other = one.IsNumber ? right.Evaluate(state) : right.EvaluateAfter(state, one);
        state.Frame.Line = line;
        return symbol[0] switch
        {
            '=' => state.AreEqual(one, other),
            '~' => !state.AreEqual(one, other),
            '<' => state.IsLess(one, other, orEqual: symbol.Length == 2),
            _ => state.IsLess(other, one, orEqual: symbol.Length == 2),
        };
    }
}

internal sealed class Logical(bool isOr, Expression left, Expression right) : Expression
{
    public override LuaValue Evaluate(LuaState state) =>
        left.Evaluate(state) is var value && value.IsTrue == isOr ? value : right.Evaluate(state);
}

internal sealed class Concatenation(Expression left, Expression right, int line) : Expression
{
    public override LuaValue Evaluate(LuaState state)
    {
        var one = left.Evaluate(state);
        var other = right.EvaluateAfter(state, one);
        var head = state.ToText(one);
        if (head is not null && state.ToText(other) is { } tail)
        {
            state.Meter.AllocateString((long)head.Length + tail.Length);
            return head + tail;
        }
        state.Frame.Line = line;
        return state.TryMetamethod("__concat", one, other, out var result) ? result
            : throw state.TypeError("concatenate", head is null ? one : other, head is null ? left : right);
    }
}

internal sealed class Not(Expression operand) : Expression
{
    public override LuaValue Evaluate(LuaState state) => !operand.Evaluate(state).IsTrue;
}

internal sealed class Negation(Expression operand, int line) : Expression
{
    public override LuaValue Evaluate(LuaState state)
    {
        var value = operand.Evaluate(state);
        state.Frame.Line = line;
        return state.TryNumber(value, out var number) ? -number
            : state.TryMetamethod("__unm", value, value, out var result) ? result
            : throw state.TypeError("perform arithmetic on", value, operand);
    }
}

internal sealed class LengthOf(Expression operand, int line) : Expression
{
    public override LuaValue Evaluate(LuaState state)
    {
        var value = operand.Evaluate(state);
        state.Frame.Line = line;
        return value.Table?.Length ?? value.String?.Length ?? throw state.TypeError("get length of", value, operand);
    }
}
