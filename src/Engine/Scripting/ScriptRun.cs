using ShardStore.Lua;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Runs the scripts of one request at a time for a <see cref="ScriptBatch"/>, and records their writes.
/// </summary>
internal sealed class ScriptRun
{
    private readonly ShardContext _context;
    private readonly Func<bool> _shouldStop;
    private long _deadlineMicros;
    private int _programsUsed;

    public ScriptRun(ShardContext context)
    {
        _context = context;
        _shouldStop = () => Call.IsKilled || Attempt.NowMicros() > _deadlineMicros;
        Commands = new ScriptCommands(this, context);
    }

    // Both are set while a request runs.
    public ScriptCall Call { get; private set; } = null!;
    public ScriptAttempt Attempt { get; private set; } = null!;

    public ScriptCommands Commands { get; }

    /// <summary>The reply of a request that has failed. If this is null after a <see cref="BudgetExceededException"/>,
    /// the request needs a larger budget.</summary>
    public string? Error { get; private set; }

    public void Begin(ScriptCall call, ScriptAttempt attempt, long startMicros)
    {
        (Call, Attempt, Error, _programsUsed) = (call, attempt, null, 0);
        _deadlineMicros = startMicros + attempt.Budget.MicrosMax;
        call.BeginRun(_context.Keys.Version);
    }

    /// <summary>An idle shard must not keep a client or a large buffer alive.</summary>
    public void Release()
    {
        Call = null!;
        Commands.Release();
    }

    public (LuaProgram? Program, string? Error) NextProgram() => Call.Programs[_programsUsed++];

    /// <summary>Receives every write command, including those of a transaction around the scripts.</summary>
    public void Record(CommandSpec spec, ArgumentList arguments)
    {
        if (spec.InnerAt == 0 && spec.Name != ExecCommand.Name)
            EffectsCommand.Add(Call.Effects, arguments);
        CheckSize(addedBytes: 0);
    }

    public void Start(LuaState state)
    {
        state.Start(new(Attempt.Budget.StepsMax, LuaProgram.MemoryBytesMax, _shouldStop), _context.Random.Next());
        state.Host = this;
    }

    public void Execute(LuaProgram program, ArgumentList keys, ArgumentList arguments, bool isReadOnly)
    {
        Call.Current = program;
        Commands.Begin(program.Flags, isReadOnly);
        try
        {
            if (_programsUsed > 1)
                CheckTime();
            var instance = program.Rent(this);
            WriteResult(program, instance, PushList(instance.State, keys), PushList(instance.State, arguments));
            instance.Return();
        }
        catch (LuaLimitException exceeded)
        {
            var isFinal = Attempt.Budget == ScriptBudget.Full || exceeded.Limit is LuaLimit.Memory or LuaLimit.Depth;
            Abort(Call.IsKilled ? $"Script killed by user with {(program is EvalScript ? "SCRIPT" : "FUNCTION")} KILL"
                : isFinal ? ScriptBudget.Describe(exceeded.Limit) : null);
        }
    }

    /// <summary>Ends the request and discards its writes.</summary>
    public void Fail(string? error)
    {
        Error = error;
        WorkBudget.Exceed();
    }

    public void CheckTime()
    {
        if (_shouldStop())
            throw new LuaLimitException(LuaLimit.Stopped);
    }

    public void CheckSize(long addedBytes)
    {
        if (ScriptBatch.EncodedBytes(Call.Effects) + Call.DeferredBytes + addedBytes > ScriptBudget.EffectsBytesMax)
            Abort($"the script exceeded the limit of {ScriptBudget.EffectsBytesMax >> 20} MiB of writes and messages");
        if (_context.Keys.Buffer.PendingBytes > LuaProgram.MemoryBytesMax)
        {
            Abort(Attempt.Budget != ScriptBudget.Full ? null
                : $"the script exceeded the limit of {LuaProgram.MemoryBytesMax >> 20} MiB of changed data");
        }
    }

    /// <summary>The list stays on the stack, so whatever the script adds to it counts toward the limit.</summary>
    private static LuaTable PushList(LuaState state, ArgumentList values)
    {
        var list = new LuaTable(state.Meter, values.Count);
        state.Push(list);
        for (var i = 0; i < values.Count; i++)
            list[i + 1] = state.NewString(values[i]);
        return list;
    }

    /// <summary>As in Redis, the writes before a Lua error take effect.</summary>
    private void WriteResult(LuaProgram program, LuaInstance instance, LuaTable keys, LuaTable arguments)
    {
        LuaValue result;
        try
        {
            result = program.Call(instance, keys, arguments);
        }
        catch (LuaException error)
        {
            var origin = error.Position is null ? "" : $" script: {program.Name}, on @{error.Position}.";
            result = instance.State.Tagged("err", RedisLibrary.MessageOf(error) + origin);
        }
        new LuaReplyWriter(instance.State.Meter, _context.Reply, Commands.Protocol).Write(result);
    }

    private void Abort(string? reason) => Fail(reason is null ? null : $"ERR {reason}; no changes were made");
}
