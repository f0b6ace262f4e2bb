namespace ShardStore.Lua;

/// <summary>A node of the syntax tree, which evaluates itself. Evaluating leaves the stack as high as it was.</summary>
internal abstract class Expression
{
    /// <summary>How an error message refers to the value, as in "local 'x'".</summary>
    public virtual string? Description => null;

    /// <summary>Pushes one value for each expression but the last, and all values of the last.</summary>
    public static void PushList(LuaState state, Expression[] list)
    {
        for (var i = 0; i < list.Length - 1; i++)
            state.Push(list[i].Evaluate(state));
        if (list.Length > 0)
            list[^1].PushAll(state);
    }

    public abstract LuaValue Evaluate(LuaState state);

    public virtual void PushAll(LuaState state) => state.Push(Evaluate(state));

    /// <summary>Evaluates a second operand while the first one stays visible to <see cref="HeapWalk"/>.</summary>
    public LuaValue EvaluateAfter(LuaState state, LuaValue first)
    {
        state.Push(first);
        var value = Evaluate(state);
        state.Top--;
        return value;
    }
}

internal sealed class Constant(LuaValue value) : Expression
{
    public LuaValue Value => value;

    public override LuaValue Evaluate(LuaState state) => value;
}

/// <summary>Yields exactly one value. It also checks the thread's stack, so the parser adds it to deep trees.</summary>
internal sealed class Parenthesized(Expression inner) : Expression
{
    public override string? Description => inner.Description;

    public override LuaValue Evaluate(LuaState state)
    {
        LuaMeter.CheckStack();
        return inner.Evaluate(state);
    }
}

/// <summary>An expression that yields any number of values.</summary>
internal abstract class MultipleValues : Expression
{
    public abstract override void PushAll(LuaState state);

    public sealed override LuaValue Evaluate(LuaState state)
    {
        var at = state.Top;
        PushAll(state);
        return state.PopFirst(at);
    }
}

internal sealed class Varargs : MultipleValues
{
    public override void PushAll(LuaState state)
    {
        state.Meter.Charge(state.Frame.VarargCount);
        for (var i = state.Frame.VarargCount; i > 0; i--)
            state.Push(state.Stack[state.Frame.Base - i]);
    }
}

internal sealed class FunctionCall(Expression function, Expression[] arguments, int line) : MultipleValues
{
    public override void PushAll(LuaState state) => Complete(state, Prepare(state));

    /// <summary>Pushes the function and its arguments, and returns the index of the function.</summary>
    public int Prepare(LuaState state)
    {
        var at = state.Top;
        if (function is Method method)
            method.PushAll(state);
        else
            state.Push(function.Evaluate(state));
        PushList(state, arguments);
        return at;
    }

    public void Complete(LuaState state, int at)
    {
        state.Frame.Line = line;
        state.Call(at, function);
    }
}

/// <summary>The "target:name" of a call. It yields the function and its first argument.</summary>
internal sealed class Method(Expression target, string name, int line) : MultipleValues
{
    private readonly TableKey _key = new(name);

    public override string Description => $"method '{name}'";

    public override void PushAll(LuaState state)
    {
        var self = target.Evaluate(state);
        state.Frame.Line = line;
        state.Push(state.Index(self, _key, target));
        state.Push(self);
    }
}

internal sealed class FunctionLiteral(FunctionCode code, LexicalVariable[] captured) : Expression
{
    public override LuaValue Evaluate(LuaState state)
    {
        state.Meter.Allocate(LuaMeter.ObjectBytes * (1 + captured.Length));
        var cells = captured.Length == 0 ? [] : new Cell[captured.Length];
        for (var i = 0; i < cells.Length; i++)
            cells[i] = captured[i].CellIn(state);
        return new Closure(code, cells);
    }
}

/// <summary>A field without a key is the next element of the array.</summary>
internal sealed class TableConstructor((Expression? Key, Expression Value)[] fields, int line) : Expression
{
    private readonly int _length =
        fields.Count(field => field.Key is null) - (fields is [.., (null, MultipleValues)] ? 1 : 0);

    public override LuaValue Evaluate(LuaState state)
    {
        var table = new LuaTable(state.Meter, _length);
        state.Push(table);
        var elementsAt = state.Top;
        for (var i = 0; i < fields.Length; i++)
        {
            if (fields[i].Key?.Evaluate(state) is { } key)
            {
                var value = fields[i].Value.EvaluateAfter(state, key);
                state.Frame.Line = line;
                state.RawSet(table, key, value);
            }
            else if (i < fields.Length - 1)
            {
                state.Push(fields[i].Value.Evaluate(state));
            }
            else
            {
                fields[i].Value.PushAll(state);
            }
        }
        table.SetRange(1, state.Stack.AsSpan(elementsAt..state.Top));
        return state.PopFirst(elementsAt - 1);
    }
}
