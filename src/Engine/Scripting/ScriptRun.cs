using System.Diagnostics.CodeAnalysis;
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

    // The database that is selected at the end of the recorded effects.
    private int _recordedDatabase;

    public ScriptRun(ShardContext context)
    {
        _context = context;
        _shouldStop = () => Call.IsKilled || Attempt.NowMicros() > _deadlineMicros;
        Commands = new ScriptCommands(this, context);
        Writes = new ScriptWrites(this, context);
    }

    // Both are set while a request runs.
    public ScriptCall Call { get; private set; } = null!;
    public ScriptAttempt Attempt { get; private set; } = null!;

    public ScriptCommands Commands { get; }
    public ScriptWrites Writes { get; }

    /// <summary>The reply of a request that has failed. If this is null after a <see cref="BudgetExceededException"/>,
    /// the request needs a larger budget.</summary>
    public string? Error { get; private set; }

    /// <summary>The sender can repeat the request as a transaction across shards.</summary>
    public bool MayPromote { get; set; }

    public bool IsPromoted { get; private set; }

    private bool IsOnLoop => Attempt.Budget == ScriptBudget.Short;

    public static string Rejection(string error) => $"{error.TrimEnd('.')}; no changes were made";

    public void Begin(ScriptCall call, ScriptAttempt attempt, long startMicros)
    {
        (Call, Attempt, Error, _programsUsed, IsPromoted) = (call, attempt, null, 0, false);
        _deadlineMicros = startMicros + attempt.Budget.MicrosMax;
        _recordedDatabase = _context.Keys.Database;
        call.BeginRun(_context.Keys.Version);
        Writes.Begin();
    }

    /// <summary>An idle shard must not keep a client or a large buffer alive.</summary>
    public void Release()
    {
        Call = null!;
        Commands.Release();
        Writes.Release();
    }

    public (LuaProgram? Program, string? Error) NextProgram() => Call.Programs[_programsUsed++];

    /// <summary>Receives every write command, including those of a transaction around the scripts.</summary>
    public void Record(CommandSpec spec, ArgumentList arguments)
    {
        if (_recordedDatabase != _context.Keys.Database)
            DatabaseCommands.AddSelect(Call.Effects, _recordedDatabase = _context.Keys.Database);
        if (spec.InnerAt == 0 && spec.Name != ExecCommand.Name)
            EffectsCommand.Add(Call.Effects, arguments);
        Writes.CheckEffects(addedBytes: 0);
    }

    public void Execute(LuaProgram program, ArgumentList keys, ArgumentList arguments, bool isReadOnly)
    {
        // A script's SELECT ends with the script.
        using var selection = _context.Keys.Select(_context.Keys.Database);
        Call.Current = program;
        Commands.Begin(program.Flags, isReadOnly);
        var (instance, hasStarted, wasStopped) = (Call.Memory.Rent(program.Library), false, true);
        try
        {
            if (_programsUsed > 1)
                CheckTime();
            if (IsOnLoop && instance.NeedsLongMeasurement)
                WorkBudget.Exceed();
            var limits = new LuaLimits(Attempt.Budget.StepsMax, LuaProgram.MemoryBytesMax, _shouldStop);
            instance.Start(limits, _context.Random.Next());
            hasStarted = true;
            (instance.State.Host, instance.State.Speculation) = (this, _context.Keys.Transaction);
            WriteResult(program, instance, PushList(instance.State, keys), PushList(instance.State, arguments));
            wasStopped = false;
        }
        catch (LuaLimitException exceeded)
        {
            // The library's own variables may have filled the state, and would then fail every later call.
            if (exceeded.Limit == LuaLimit.Memory)
                instance.Drop();
            OnLimit(exceeded.Limit);
        }
        catch (LuaUnsupportedException unsupported)
        {
            Reject($"ERR {unsupported.Message}");
        }
        finally
        {
            _context.Keys.Budget.Caused.AddLuaSteps(hasStarted ? instance.State.Meter.Steps : 0);
            if (instance.TryFinish(wasStopped, IsOnLoop))
                Call.Memory.Return(instance, _deadlineMicros - Attempt.Budget.MicrosMax);
        }
    }

    /// <summary>Ends the request and discards its writes and messages. Lua code cannot catch this.</summary>
    [DoesNotReturn]
    public void Fail(string? error)
    {
        Error = error;
        throw new BudgetExceededException();
    }

    /// <summary>Fails the request for a reason that Redis does not have. No script is written to expect such an error
    /// between two of its writes.</summary>
    [DoesNotReturn]
    public void Reject(string error) => Fail(Rejection(error));

    /// <summary>Ends a request that needs other shards.</summary>
    [DoesNotReturn]
    public void PromoteOrReject(string error)
    {
        IsPromoted = MayPromote;
        Reject(error);
    }

    /// <summary>Ends the request if there is an intent, so that it runs again after that transaction.</summary>
    public void WaitFor(Intent? intent)
    {
        if ((Call.AwaitedIntent = intent?.Id) is not null)
            Fail(null);
    }

    /// <summary>Only with the last budget does a request run alone, and beside few other scripts on its node.</summary>
    [DoesNotReturn]
    public void RetryOrReject(string error) => Fail(Attempt.Budget == ScriptBudget.Full ? Rejection(error) : null);

    public void CheckTime()
    {
        if (_shouldStop())
            throw new LuaLimitException(LuaLimit.Stopped);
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

    private void OnLimit(LuaLimit limit)
    {
        if (Call.IsKilled)
            Reject($"ERR Script killed by user with {(Call.Current is EvalScript ? "SCRIPT" : "FUNCTION")} KILL");
        var error = "ERR " + ScriptBudget.Describe(limit, Call.Memory);
        if (limit is LuaLimit.Memory or LuaLimit.Depth)
            Reject(error);
        RetryOrReject(error);
    }
}
