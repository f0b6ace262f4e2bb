using System.Runtime.CompilerServices;

namespace ShardStore.Lua;

/// <param name="StepsMax">A step is one token of executed code, or a similar amount of work in a library.</param>
/// <param name="BytesMax">The memory that the script's reachable values may use.</param>
/// <param name="ShouldStop">Is polled while the script runs.</param>
/// <param name="TryReserve">Is asked for the new total before the state outgrows
/// <see cref="LuaMeter.IdleBytes"/> or the previous total.</param>
public readonly record struct LuaLimits(
    long StepsMax, long BytesMax, Func<bool>? ShouldStop = null, Func<long, bool>? TryReserve = null);

/// <summary>Enforces the limits on steps and memory. Work and memory are charged before they are used. The .NET
/// collector does not report what it frees, so allocations are added up until their sum has doubled or reaches a limit,
/// and only then is the reachable memory measured.</summary>
public sealed class LuaMeter
{
    internal const int ValueBytes = 16;
    internal const int ObjectBytes = 64;

    private const int StepsPerPoll = 20_000;
    private const int BytesPerStep = 4;

    /// <summary>A run may allocate this much before its memory is measured for the first time.</summary>
    private const int GarbageBytesMin = 16 << 20;

    /// <summary>Covers the stack and a short run, which therefore needs no reservation.</summary>
    private const int SpareBytes = 32 << 10;

    private readonly LuaState _state;
    private LuaLimits _limits = new(long.MaxValue, long.MaxValue);
    private long _nextPoll;
    private long _estimatedBytes;
    private long _reservedBytes = long.MaxValue;
    private long _measureAtBytes = long.MaxValue;

    // What the kept values use between runs: an upper bound, and the last measurement.
    private long _keptBytes;
    private long _measuredKeptBytes;

    internal LuaMeter(LuaState state) => _state = state;

    public long Steps { get; private set; }

    /// <summary>An upper bound for the memory of the state between runs.</summary>
    public long IdleBytes => _keptBytes + SpareBytes;

    /// <summary>Much of <see cref="IdleBytes"/> may be garbage.</summary>
    public bool IsMeasurementDue => _keptBytes > (2 * _measuredKeptBytes) + SpareBytes;

    internal LuaJournal Journal { get; } = new();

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

    /// <summary>Makes <see cref="IdleBytes"/> exact. It may be called only between runs.</summary>
    public void MeasureIdle() => _keptBytes = _measuredKeptBytes = Measure();

    internal static long StringBytes(long length) => 24 + (sizeof(char) * length);

    internal void Allocate(long bytes)
    {
        if ((_estimatedBytes += bytes) > _reservedBytes)
            Reserve(bytes);
        Charge(bytes / BytesPerStep);
    }

    internal long Measure() => HeldBytes + new HeapWalk(this).Measure(_state.Stack.AsSpan(0, _state.Top), _state.Kept);

    internal void Start(LuaLimits limits)
    {
        _limits = limits;
        Steps = HeldBytes = 0;
        SetEstimate(_keptBytes);
        _reservedBytes = Math.Min(IdleBytes, _measureAtBytes);
        _nextPoll = Math.Min(StepsPerPoll, limits.StepsMax);
    }

    internal void LiftLimits()
    {
        _limits = new(long.MaxValue, long.MaxValue);
        _nextPoll = _reservedBytes = long.MaxValue;
    }

    internal void Finish()
    {
        LiftLimits();
        (_keptBytes, HeldBytes) = (Journal.HasChanges ? _estimatedBytes : _keptBytes, 0);
        Journal.EndRun();
    }

    private void Reserve(long addedBytes)
    {
        if (_estimatedBytes <= _measureAtBytes && TryReserve())
            return;
        Journal.Discard();
        SetEstimate(Measure() + addedBytes);
        if (_estimatedBytes > _limits.BytesMax)
            throw new LuaLimitException(LuaLimit.Memory);
        if (!TryReserve())
            throw new LuaLimitException(LuaLimit.SharedMemory);
    }

    private bool TryReserve()
    {
        _reservedBytes = Math.Min(_estimatedBytes + (_estimatedBytes / 8) + SpareBytes, _measureAtBytes);
        return _limits.TryReserve?.Invoke(_reservedBytes) != false;
    }

    private void SetEstimate(long bytes) =>
        (_estimatedBytes, _measureAtBytes) = (bytes, Math.Min((2 * bytes) + GarbageBytesMin, _limits.BytesMax));

    private void Poll()
    {
        if (Steps > _limits.StepsMax)
            throw new LuaLimitException(LuaLimit.Steps);
        if (_limits.ShouldStop?.Invoke() == true)
            throw new LuaLimitException(LuaLimit.Stopped);
        _nextPoll = Math.Min(Steps + StepsPerPoll, _limits.StepsMax);
    }
}
