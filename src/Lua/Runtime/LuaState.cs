using System.Runtime.CompilerServices;

namespace ShardStore.Lua;

/// <summary>Runs Lua functions, on one thread at a time. To call a function, push it and its arguments. The call
/// replaces them by its results. The local variables of a Lua function follow its arguments on the same stack.
/// </summary>
public sealed class LuaState
{
    public const int CallDepthMax = 2_000;

    private const int InitialSlots = 256;
    private const int InitialCallers = 16;
    private const int StepsPerCall = 10;

    // .NET needs microseconds to throw an exception, and about as long for each call that it unwinds.
    private const int StepsPerUnwoundCall = 4_000;

    internal LuaValue[] Stack = new LuaValue[InitialSlots];

    /// <summary>The call that is running.</summary>
    internal Frame Frame;

    /// <summary>Where the values of the last return statement begin on the stack.</summary>
    internal int ResultsAt;

    private Frame[] _callers = new Frame[InitialCallers];
    private int _depth;
    private int _depthReached;

    public LuaState(LuaTable globals)
    {
        Globals = globals;
        Meter = new LuaMeter(this);
    }

    public LuaTable Globals { get; set; }

    public LuaMeter Meter { get; }

    /// <summary>The context for the functions that the host has added.</summary>
    public object? Host { get; set; }

    /// <summary>Applies until the end of the run.</summary>
    public ILuaSpeculation? Speculation { get; set; }

    /// <summary>The number of values on the stack.</summary>
    public int Top { get; set; }

    internal ulong RandomState { get; set; }

    internal JsonSettings? Json { get; set; }

    internal List<LuaFunction> Kept { get; } = [];

    /// <summary>Prepares the next run. Nothing that an earlier run has configured stays in effect.</summary>
    public void Start(LuaLimits limits, int randomSeed)
    {
        Top = _depth = 0;
        _depthReached = 8;
        Frame = default;
        Json = null;
        MathLibrary.Seed(this, randomSeed);
        Meter.Start(limits);
    }

    /// <summary>Declares that the host will call a function in later runs. Its variables then count toward the state's
    /// memory.</summary>
    public void Keep(LuaFunction function)
    {
        Kept.Add(function);
        Meter.Journal.AddIrreversible();
    }

    /// <summary>Restores the variables of the kept functions after a run has been stopped. If this fails because the
    /// run has changed too much, the state must not be used again.</summary>
    public bool TryUndo()
    {
        Meter.LiftLimits();
        return Meter.Journal.TryUndo();
    }

    /// <summary>Ends a run, and releases all values that only the run has used.</summary>
    public void Finish()
    {
        if (Stack.Length > InitialSlots)
            Stack = new LuaValue[InitialSlots];
        if (_callers.Length > InitialCallers)
            _callers = new Frame[InitialCallers];
        Array.Clear(Stack);
        Array.Clear(_callers);
        (Top, Frame, Json, Host, Speculation) = (0, default, null, null, null);
        Meter.Finish();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Push(LuaValue value)
    {
        if (Top == Stack.Length)
            Grow(Top + 1);
        value.StoreIn(ref Stack[Top++]);
    }

    /// <summary>Calls a function and returns its first result.</summary>
    public LuaValue Invoke(LuaValue function, params ReadOnlySpan<LuaValue> arguments)
    {
        var at = Top;
        Push(function);
        foreach (var argument in arguments)
            Push(argument);
        Call(at);
        return PopFirst(at);
    }

    public string NewString(ReadOnlySpan<byte> bytes)
    {
        Meter.AllocateString(bytes.Length);
        return LuaValue.Decode(bytes);
    }

    /// <summary>Creates an error whose message begins with the position in the Lua code that caused it.</summary>
    public LuaException Error(string message) => Raise(Where(Frame.Closure is null ? 1 : 0) + message);

    public LuaException Raise(LuaValue value)
    {
        Meter.AllocateString(value.String?.Length ?? 0);
        return new LuaException(value) { Position = PositionAt(0) ?? PositionAt(1) };
    }

    /// <summary>The prefix for an error message. Level 0 is the running function, and level 1 its caller.</summary>
    internal string Where(int level) => PositionAt(level) is { } position ? position + ": " : "";

    internal string NewString(ReadOnlySpan<char> text)
    {
        Meter.AllocateString(text.Length);
        return new string(text);
    }

    internal LuaValue PopFirst(int at)
    {
        var first = Top > at ? Stack[at] : default;
        Top = at;
        return first;
    }

    /// <summary>Drops values or adds nils until the stack has the given height.</summary>
    internal void Resize(int top)
    {
        while (Top < top)
            Push(default);
        Top = top;
    }

    /// <summary>Calls the value at an index with the values above it. <paramref name="origin"/> is the expression that
    /// produced it, for the error message.</summary>
    internal void Call(int at, Expression? origin = null)
    {
        MakeCallable(at, origin);
        Enter();
        if (Stack[at].Reference is Builtin builtin)
        {
            RunBuiltin(builtin, at);
        }
        else
        {
            while (RunClosure((Closure)Stack[at].Reference!, at) == Flow.TailCall)
                Meter.Charge(StepsPerCall);
        }
        _callers[--_depth].StoreIn(ref Frame);
    }

    /// <summary>Like <see cref="Call"/>, but an error becomes the only result.</summary>
    internal bool TryCall(int at)
    {
        var (frame, depth, heldBytes) = (Frame, _depth, Meter.HeldBytes);
        try
        {
            Call(at);
            return true;
        }
        catch (LuaException error)
        {
            Stack[at] = error.Value;
        }
        Meter.Charge(StepsPerUnwoundCall * (1L + _depth - depth));
        (Frame, _depth, Meter.HeldBytes, Top) = (frame, depth, heldBytes, at + 1);
        return false;
    }

    /// <summary>Executes the body of a for loop once.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal Flow Iterate(Block body) => Speculation is null ? body.Execute(this) : Iterate(body, Speculation);

    private Flow Iterate(Block body, ILuaSpeculation speculation)
    {
        var (frame, depth, heldBytes, top, guesses) = (Frame, _depth, Meter.HeldBytes, Top, speculation.GuessCount);
        try
        {
            var flow = body.Execute(this);
            if (flow == Flow.Next || speculation.GuessCount == guesses)
                return flow;
        }
        catch (LuaException) when (speculation.GuessCount != guesses)
        {
            Meter.HeldBytes = heldBytes;
        }
        (Frame, _depth, Top) = (frame, depth, top);
        return Flow.Next;
    }

    private void MakeCallable(int at, Expression? origin)
    {
        if (Stack[at].Reference is Closure or Builtin)
            return;
        var handler = Operators.Metamethod(Stack[at], "__call").Function
            ?? throw this.TypeError("call", Stack[at], origin);
        Push(default);
        Array.Copy(Stack, at, Stack, at + 1, Top - at - 1);
        Stack[at] = handler;
    }

    private void Enter()
    {
        Meter.Charge(StepsPerCall);
        LuaMeter.CheckStack();
        if (_depth == _depthReached)
        {
            if (++_depthReached > CallDepthMax)
                throw new LuaLimitException(LuaLimit.Depth);
            // The script pays in advance for the time that it would take to stop it at this depth.
            Meter.Charge(StepsPerUnwoundCall);
            if (_depth == _callers.Length)
                Array.Resize(ref _callers, _depth * 2);
        }
        Frame.StoreIn(ref _callers[_depth++]);
    }

    private void RunBuiltin(Builtin builtin, int at)
    {
        Frame.Closure = null;
        var end = Top;
        var result = builtin.Body(new LuaCall(this, at, end - at - 1));
        if (result.Reference == LuaValue.Pushed.Reference)
        {
            MoveDown(end, at);
            return;
        }
        result.StoreIn(ref Stack[at]);
        Top = at + 1;
    }

    private Flow RunClosure(Closure closure, int at)
    {
        var code = closure.Code;
        var parametersEnd = at + 1 + code.Parameters.Length;
        var varargCount = code.IsVariadic ? Math.Max(0, Top - parametersEnd) : 0;
        Frame = new Frame { Closure = closure, Base = varargCount > 0 ? Top : at + 1, VarargCount = varargCount };
        Resize(Frame.Base + code.SlotCount);
        for (var i = 0; i < code.Parameters.Length; i++)
            code.Parameters[i].Declare(this, Stack[at + 1 + i]);
        var flow = code.Body.Execute(this);
        MoveDown(flow == Flow.Next ? Top : ResultsAt, at);
        return flow;
    }

    private void MoveDown(int from, int to)
    {
        Meter.Charge(Top - from);
        var (stack, top) = (Stack, Top);
        while (from < top)
            stack[from++].StoreIn(ref stack[to++]);
        Top = to;
    }

    private void Grow(int slots)
    {
        Meter.Allocate((long)slots * LuaMeter.ValueBytes);
        Array.Resize(ref Stack, slots * 2);
    }

    private string? PositionAt(int level)
    {
        var frame = level == 0 ? Frame : level <= _depth ? _callers[_depth - level] : default;
        return frame.Closure is { } closure ? $"{closure.Code.Chunk.Name}:{frame.Line}" : null;
    }
}

internal struct Frame
{
    /// <summary>Null in a built-in function.</summary>
    public Closure? Closure;

    /// <summary>The stack index of the first local variable. The variable arguments end just below it.</summary>
    public int Base;

    public int VarargCount;

    /// <summary>Is updated only before an operation that can fail or call a function.</summary>
    public int Line;

    /// <inheritdoc cref="LuaValue.StoreIn"/>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public readonly void StoreIn(ref Frame slot)
    {
        if (slot.Closure != Closure)
            slot.Closure = Closure;
        slot.Base = Base;
        slot.VarargCount = VarargCount;
        slot.Line = Line;
    }
}
