using ShardStore.Lua;

namespace ShardStore.Engine;

/// <summary>A Lua state that is reused, with the functions that a library has registered in it. It holds a reservation
/// in the <see cref="ScriptMemory"/> until it is dropped.</summary>
internal sealed class LuaInstance
{
    /// <summary>Measuring a larger state takes too long for an event loop.</summary>
    private const int QuicklyMeasuredBytesMax = 4 << 20;

    private readonly ScriptMemory _memory;
    private readonly Func<long, bool> _tryReserve;
    private long _reservedBytes;
    private bool _isLoaded;

    public LuaInstance(ScriptMemory memory, FunctionLibrary? library)
    {
        (_memory, Library, _isLoaded) = (memory, library, library is null);
        _tryReserve = bytes => memory.TryResize(ref _reservedBytes, bytes);
        State = new LuaState(library is null ? RedisLibrary.CreateGlobals() : RedisLibrary.LoadGlobals);
    }

    /// <summary>Null if the state runs scripts.</summary>
    public FunctionLibrary? Library { get; }

    public LuaState State { get; }

    public Dictionary<string, (FunctionDeclaration Declaration, LuaFunction Callback)> Functions { get; } =
        new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The next run should be in the background, where the state can be measured.</summary>
    public bool NeedsLongMeasurement => State.Meter is { IsMeasurementDue: true, IdleBytes: > QuicklyMeasuredBytesMax };

    /// <summary>Prepares a run. A new state first runs the top level of its library, within the same limits.</summary>
    public void Start(LuaLimits limits, int randomSeed)
    {
        if (!_isLoaded)
        {
            StartState(limits, randomSeed);
            Library!.RunTopLevel(this);
            State.Finish();
            State.Meter.MeasureIdle();
            _isLoaded = true;
        }
        StartState(limits, randomSeed);
    }

    /// <summary>Ends a run, and drops the state unless it can be used again.</summary>
    public bool TryFinish(bool wasStopped, bool isOnLoop)
    {
        var isUsable = _isLoaded && (!wasStopped || State.TryUndo());
        if (Library is null)
            State.Globals["KEYS"] = State.Globals["ARGV"] = LuaValue.Nil;
        State.Finish();
        if (isUsable && State.Meter.IsMeasurementDue && !(isOnLoop && NeedsLongMeasurement))
            State.Meter.MeasureIdle();
        if (isUsable && _tryReserve(State.Meter.IdleBytes))
            return true;
        Drop();
        return false;
    }

    public void Drop()
    {
        _isLoaded = false;
        _memory.TryResize(ref _reservedBytes, 0);
    }

    private void StartState(LuaLimits limits, int randomSeed)
    {
        State.Start(limits with { TryReserve = _tryReserve }, randomSeed);
        if (!_tryReserve(State.Meter.IdleBytes))
            throw new LuaLimitException(LuaLimit.SharedMemory);
    }
}
