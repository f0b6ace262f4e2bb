using System.Runtime.CompilerServices;

namespace ShardStore.Lua;

/// <param name="StepsMax">A step is one token of executed code, or a similar amount of work in a library.</param>
/// <param name="BytesMax">The memory that the script's reachable values may use.</param>
/// <param name="ShouldStop">Is polled while the script runs.</param>
public readonly record struct LuaLimits(long StepsMax, long BytesMax, Func<bool>? ShouldStop = null);

/// <summary>Enforces the limits on steps and memory. Work and memory are charged before they are used. The .NET
/// collector does not report what it frees, so allocations are added up until they reach the limit, and only then is
/// the reachable memory measured.</summary>
public sealed class LuaMeter
{
    internal const int ValueBytes = 16;
    internal const int ObjectBytes = 64;

    private const int StepsPerPoll = 20_000;
    private const int BytesPerStep = 4;

    private readonly LuaState _state;
    private LuaLimits _limits = new(long.MaxValue, long.MaxValue);
    private long _nextPoll;
    private long _estimatedBytes;

    internal LuaMeter(LuaState state) => _state = state;

    public long Steps { get; private set; }

    /// <summary>All that the state has allocated since it was created, including garbage.</summary>
    public long AllocatedBytes { get; private set; }

    /// <summary>Memory in unfinished strings, which no Lua value refers to yet.</summary>
    internal long HeldBytes { get; set; }

    /// <summary>Must be called by every recursion whose depth depends on the input.</summary>
    public static void CheckStack()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
            throw new LuaLimitException(LuaLimit.Depth);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Charge(long steps)
    {
        if ((Steps += steps) >= _nextPoll)
            Poll();
    }

    /// <summary>Is called for each level of a nested value. Deep levels pay for unwinding them after an error.
    /// </summary>
    public void Descend(int depth)
    {
        if (depth > LuaState.CallDepthMax)
            throw new LuaLimitException(LuaLimit.Depth);
        CheckStack();
        Charge(depth > 32 ? 1_000 : 10);
    }

    public void AllocateString(long length) => Allocate(StringBytes(length));

    internal static long StringBytes(long length) => 24 + (sizeof(char) * length);

    internal void Allocate(long bytes)
    {
        AllocatedBytes += bytes;
        if ((_estimatedBytes += bytes) > _limits.BytesMax && (_estimatedBytes = Measure() + bytes) > _limits.BytesMax)
            throw new LuaLimitException(LuaLimit.Memory);
        Charge(bytes / BytesPerStep);
    }

    internal long Measure() => HeldBytes + new HeapWalk(this).Measure(_state.Stack.AsSpan(0, _state.Top));

    internal void Start(LuaLimits limits)
    {
        _limits = limits;
        Steps = HeldBytes = _estimatedBytes = 0;
        _nextPoll = Math.Min(StepsPerPoll, limits.StepsMax);
    }

    private void Poll()
    {
        if (Steps > _limits.StepsMax)
            throw new LuaLimitException(LuaLimit.Steps);
        if (_limits.ShouldStop?.Invoke() == true)
            throw new LuaLimitException(LuaLimit.Stopped);
        _nextPoll = Math.Min(Steps + StepsPerPoll, _limits.StepsMax);
    }
}
