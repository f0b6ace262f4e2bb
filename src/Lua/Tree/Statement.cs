namespace ShardStore.Lua;

/// <summary>How a statement has ended.</summary>
internal enum Flow
{
    Next,
    Break,

    /// <summary>The results are on the stack, from <see cref="LuaState.ResultsAt"/> on.</summary>
    Return,

    /// <summary>The same place holds a closure and its arguments, which replace the current call.</summary>
    TailCall,
}

internal abstract class Statement
{
    public abstract Flow Execute(LuaState state);
}

/// <summary>Every loop and function runs a block, so this is where steps are charged: one for each token outside the
/// nested blocks.</summary>
internal sealed class Block(Statement[] statements, int steps, bool isDeep) : Statement
{
    public override Flow Execute(LuaState state)
    {
        state.Meter.Charge(steps);
        if (isDeep)
            LuaMeter.CheckStack();
        foreach (var statement in statements)
        {
            if (statement.Execute(state) is not Flow.Next and var flow)
                return flow;
        }
        return Flow.Next;
    }
}

internal sealed class LocalDeclaration(Local[] locals, Expression[] values) : Statement
{
    public override Flow Execute(LuaState state)
    {
        var at = state.Top;
        Expression.PushList(state, values);
        PopInto(state, locals, at);
        return Flow.Next;
    }

    public static void PopInto(LuaState state, Local[] locals, int at)
    {
        for (var i = 0; i < locals.Length; i++)
            locals[i].Declare(state, at + i < state.Top ? state.Stack[at + i] : default);
        state.Top = at;
    }
}

/// <summary>The variable exists before the closure does, so that the function can call itself.</summary>
internal sealed class LocalFunction(Local local, Expression function) : Statement
{
    public override Flow Execute(LuaState state)
    {
        local.Declare(state, default);
        local.Assign(state, function.Evaluate(state));
        return Flow.Next;
    }
}

internal sealed class Assignment(Variable[] targets, Expression[] values) : Statement
{
    public override Flow Execute(LuaState state)
    {
        if (targets is [Local local] && values is [var only])
        {
            local.Assign(state, only.Evaluate(state));
            return Flow.Next;
        }
        foreach (var target in targets)
            target.PushOperands(state);
        var (valuesAt, operandsEnd) = (state.Top, state.Top);
        Expression.PushList(state, values);
        state.Resize(valuesAt + targets.Length);
        for (var i = targets.Length - 1; i >= 0; i--)
            targets[i].Assign(state, state.Stack[valuesAt + i], ref operandsEnd);
        state.Top = operandsEnd;
        return Flow.Next;
    }
}

internal sealed class CallStatement(FunctionCall call) : Statement
{
    public override Flow Execute(LuaState state)
    {
        call.Evaluate(state);
        return Flow.Next;
    }
}

/// <summary>The else branch has no condition.</summary>
internal sealed class If((Expression? Condition, Block Body)[] branches) : Statement
{
    public override Flow Execute(LuaState state)
    {
        foreach (var (condition, body) in branches)
        {
            if (condition is null || condition.Evaluate(state).IsTrue)
                return body.Execute(state);
        }
        return Flow.Next;
    }
}

internal sealed class Return(Expression[] values) : Statement
{
    public override Flow Execute(LuaState state)
    {
        var (at, flow) = (state.Top, Flow.Return);
        if (values is [FunctionCall call])
        {
            call.Prepare(state);
            // A built-in function needs its caller's frame for the position in an error message.
            if (state.Stack[at].Reference is Closure)
                flow = Flow.TailCall;
            else
                call.Complete(state, at);
        }
        else
        {
            Expression.PushList(state, values);
        }
        state.ResultsAt = at;
        return flow;
    }
}
