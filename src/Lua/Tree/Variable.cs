using System.Runtime.CompilerServices;

namespace ShardStore.Lua;

/// <summary>An expression that can be assigned to.</summary>
internal abstract class Variable : Expression
{
    /// <summary>Pushes the table and the key, if there are any. They are evaluated before the assigned values.
    /// </summary>
    public virtual void PushOperands(LuaState state)
    {
    }

    /// <summary>Consumes the operands that end at <paramref name="operandsEnd"/> on the stack.</summary>
    public abstract void Assign(LuaState state, LuaValue value, ref int operandsEnd);
}

/// <summary>A variable that a closure can capture.</summary>
internal abstract class LexicalVariable(string name) : Variable
{
    public string Name => name;

    public abstract Cell CellIn(LuaState state);
}

internal sealed class Local(string name, int slot) : LexicalVariable(name)
{
    /// <summary>The slot holds a <see cref="Cell"/> instead of the value. Only the parser sets this.</summary>
    public bool IsCaptured { get; set; }

    public override string Description => $"local '{Name}'";

    /// <summary>Creates a new instance of the variable, so closures from earlier iterations keep their own.</summary>
    public void Declare(LuaState state, LuaValue value) =>
        (IsCaptured ? new LuaValue(new Cell(value, state.Meter.Journal.Run)) : value).StoreIn(ref Slot(state));

    public void Assign(LuaState state, LuaValue value) =>
        value.StoreIn(ref IsCaptured ? ref CellIn(state).Value : ref Slot(state));

    public override void Assign(LuaState state, LuaValue value, ref int operandsEnd) => Assign(state, value);

    public override LuaValue Evaluate(LuaState state) => IsCaptured ? CellIn(state).Value : Slot(state);

    public override Cell CellIn(LuaState state) => (Cell)Slot(state).Reference!;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ref LuaValue Slot(LuaState state) => ref state.Stack[state.Frame.Base + slot];
}

internal sealed class Upvalue(string name, int index) : LexicalVariable(name)
{
    public override string Description => $"upvalue '{Name}'";

    public override LuaValue Evaluate(LuaState state) => CellIn(state).Value;

    public override void Assign(LuaState state, LuaValue value, ref int operandsEnd) =>
        CellIn(state).Assign(value, state.Meter.Journal);

    public override Cell CellIn(LuaState state) => state.Frame.Closure!.Upvalues[index];
}

internal sealed class Global(string name, int line) : Variable
{
    private readonly int _hash = name.GetHashCode();

    public override string Description => $"global '{name}'";

    public override LuaValue Evaluate(LuaState state)
    {
        if (state.Globals.Get(name, _hash) is { IsNil: false } value)
            return value;
        state.Frame.Line = line;
        return state.Index(state.Globals, new TableKey(name));
    }

    public override void Assign(LuaState state, LuaValue value, ref int operandsEnd)
    {
        state.Frame.Line = line;
        state.SetIndex(state.Globals, name, value, origin: null);
    }
}

internal sealed class Indexed(Expression target, Expression key, int line) : Variable
{
    private readonly string? _name = (key as Constant)?.Value.String;
    private readonly int _hash = (key as Constant)?.Value.String?.GetHashCode() ?? 0;

    public override string Description => $"field '{_name ?? "?"}'";

    public override LuaValue Evaluate(LuaState state)
    {
        var container = target.Evaluate(state);
        var index = _name ?? key.EvaluateAfter(state, container);
        if (container.Table is { } table)
        {
            var value = _name is null ? table[index] : table.Get(index, _hash);
            if (!value.IsNil || table.Metatable is null)
                return value;
        }
        state.Frame.Line = line;
        return state.Index(container, new TableKey(index), target);
    }

    public override void PushOperands(LuaState state)
    {
        state.Push(target.Evaluate(state));
        state.Push(key.Evaluate(state));
    }

    public override void Assign(LuaState state, LuaValue value, ref int operandsEnd)
    {
        operandsEnd -= 2;
        state.Frame.Line = line;
        state.SetIndex(state.Stack[operandsEnd], state.Stack[operandsEnd + 1], value, target);
    }
}
