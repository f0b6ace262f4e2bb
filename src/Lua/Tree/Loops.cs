namespace ShardStore.Lua;

internal sealed class Break : Statement
{
    public override Flow Execute(LuaState state) => Flow.Break;
}

/// <summary>A while loop, or a repeat loop, which tests the opposite condition after its body.</summary>
internal sealed class ConditionalLoop(Expression condition, int conditionSteps, Block body, bool isRepeat) : Statement
{
    public override Flow Execute(LuaState state)
    {
        var flow = isRepeat ? body.Execute(state) : Flow.Next;
        while (flow == Flow.Next && condition.Evaluate(state).IsTrue != isRepeat)
        {
            state.Meter.Charge(conditionSteps);
            flow = body.Execute(state);
        }
        return flow == Flow.Break ? Flow.Next : flow;
    }
}

internal sealed class NumericFor(Local variable, Expression[] range, Block body, int line) : Statement
{
    public override Flow Execute(LuaState state)
    {
        var first = Bound(state, 0, "initial value");
        var last = Bound(state, 1, "limit");
        var step = range.Length > 2 ? Bound(state, 2, "step") : 1;
        var flow = Flow.Next;
        // Lua subtracts the step first, which can change how a fraction is rounded.
        for (var i = first - step + step; flow == Flow.Next && (step > 0 ? i <= last : i >= last); i += step)
        {
            variable.Declare(state, i);
            flow = state.Iterate(body);
        }
        return flow == Flow.Break ? Flow.Next : flow;
    }

    private double Bound(LuaState state, int index, string name)
    {
        if (state.TryNumber(range[index].Evaluate(state), out var number))
            return number;
        state.Frame.Line = line;
        throw state.Error($"'for' {name} must be a number");
    }
}

internal sealed class GenericFor(Local[] variables, Expression[] values, Block body, int line) : Statement
{
    public override Flow Execute(LuaState state)
    {
        // The iterator function, its state and the control variable stay on the stack.
        var (at, callAt) = (state.Top, state.Top + 3);
        Expression.PushList(state, values);
        state.Resize(callAt);
        var flow = Flow.Next;
        while (flow == Flow.Next)
        {
            for (var i = at; i < callAt; i++)
                state.Push(state.Stack[i]);
            state.Frame.Line = line;
            state.Call(callAt);
            if (state.Top == callAt || state.Stack[callAt].IsNil)
                break;
            state.Stack[callAt - 1] = state.Stack[callAt];
            LocalDeclaration.PopInto(state, variables, callAt);
            flow = state.Iterate(body);
        }
        if (flow is Flow.Return or Flow.TailCall)
            return flow;
        state.Top = at;
        return Flow.Next;
    }
}
