using System.Text;
using ShardStore.Lua;
using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Checks and executes the commands that a script calls.</summary>
internal sealed class ScriptCommands(ScriptRun run, ShardContext context)
{
    private const string NotAllowed = "ERR This Redis command is not allowed from script";
    private const int StepsPerCommand = 300;

    private readonly RespArguments _arguments = new();
    private readonly RespWriter _reply = new();
    private bool _isReadOnly;
    private string? _memoryRefusal;
    private string? _diskRefusal;

    /// <summary>The protocol in which the script receives replies.</summary>
    public int Protocol { get => _reply.Protocol; set => _reply.Protocol = value; }

    /// <summary>Fails the command if a script with these flags may not start.</summary>
    public void Begin(ScriptFlags? declared, bool isReadOnly)
    {
        var flags = declared ?? ScriptFlags.None;
        Protocol = 2;
        _isReadOnly = isReadOnly || flags.HasFlag(ScriptFlags.NoWrites);
        _memoryRefusal = flags.HasFlag(ScriptFlags.AllowOutOfMemory) ? null : run.Attempt.MemoryRefusal;
        _diskRefusal = run.Attempt.DiskRefusal;
        if (flags.HasFlag(ScriptFlags.NoCluster) && !run.MayPromote && context.Keys.Transaction is null)
            throw new CommandException("ERR Can not run script on cluster, 'no-cluster' flag is set.");
        if (declared is null || flags.HasFlag(ScriptFlags.NoWrites))
            return;
        CommandException.ThrowIf(isReadOnly, "ERR Can not execute a script with write flag using *_ro command.");
        if (_memoryRefusal is not null)
            throw new CommandException(_memoryRefusal);
    }

    public void Release()
    {
        _arguments.Clear();
        _reply.Clear();
    }

    public LuaValue Execute(LuaCall call, out bool isError)
    {
        _reply.Clear();
        _reply.Budget = null;
        if ((ReadArguments(call) ?? TryExecute(_arguments.List)) is { } error)
            _reply.WriteError(error);
        isError = _reply.Written[0] == '-';
        run.Writes.CheckEffects(addedBytes: 0);
        // Steps do not reflect how long a command takes without a work budget.
        if (context.Keys.Budget.IsLimited)
            call.Meter.Charge(context.Keys.Record.Value.Length / 8);
        else
            run.CheckTime();
        return new LuaReplyReader(call.State, _reply.Written).Read();
    }

    public bool IsPermitted(LuaCall call)
    {
        if (ReadArguments(call) is { } error)
            throw call.State.Raise(call.State.Tagged("err", error));
        var spec = Resolve(_arguments.List) ?? throw call.Failure("Invalid command passed to redis.acl_check_cmd()");
        return spec.TakesCount(_arguments.Count)
            ? run.Call.Authorize(spec, _arguments.List, context.Keys.Database, isDryRun: true) is null
            : throw call.Failure("Wrong number of args for redis.acl_check_cmd()");
    }

    private static string NotSupported(string command) =>
        $"{NotAllowed}: '{command.Replace('|', ' ')}' is not supported";

    /// <summary>Unlike tostring, this loses no precision.</summary>
    private string TextOf(double number) =>
        double.IsNaN(number) ? LuaNumber.Format(number, precision: 17) : Score.ToText(number, context.Level);

    private string? ReadArguments(LuaCall call)
    {
        call.Meter.Charge(StepsPerCommand);
        _arguments.Clear();
        for (var i = 1; i <= call.Count; i++)
        {
            if ((call[i].IsNumber ? TextOf(call[i].Number) : call[i].String) is not { } text)
                return "ERR Lua redis lib command arguments must be strings or integers";
            call.Meter.Charge(10 + text.Length);
            run.Writes.CheckEffects(addedBytes: _arguments.ByteCount + text.Length);
            var bytes = context.Scratch(text.Length);
            Encoding.Latin1.GetBytes(text, bytes);
            _arguments.Add(bytes);
        }
        return call.Count == 0 ? "ERR Please specify at least one argument for this redis lib call" : null;
    }

    private CommandSpec? Resolve(ArgumentList arguments) =>
        run.Call.Commands.Resolve(arguments) is { } spec && !spec.Has(CommandFlags.Internal) ? spec : null;

    /// <summary>Returns null if the command has written its reply, and otherwise the error that Redis would give. Any
    /// other failure rejects the whole request.</summary>
    private string? TryExecute(ArgumentList arguments)
    {
        var spec = Resolve(arguments);
        if (spec is null && RedisScriptCommands.FindCommand(arguments) is { } missing)
            run.Reject(NotSupported(missing));
        if (spec is null)
            return "ERR Unknown Redis command called from script";
        if (!spec.TakesCount(arguments.Count))
            return "ERR Wrong number of args calling Redis command from script";
        if (RedisScriptCommands.IsForbidden(spec))
            return NotAllowed;
        if (run.Call.Authorize(spec, arguments, context.Keys.Database, isDryRun: false) is { } denial)
            return denial;
        run.Call.OnCommand(context.Keys.Database, spec, arguments);
        if (_isReadOnly && (spec.IsWrite || spec.Name is "publish" or "spublish"))
            return "ERR Write commands are not allowed from read-only scripts.";
        if (spec.Has(CommandFlags.Unsupported))
            run.Reject(NotSupported(spec.Name));
        // A script may compare the whole text with that of Redis.
        if (DatabaseCommands.CheckRange(spec, arguments, run.Call.DatabaseCount) is not null)
            return RespErrorText.DbIndexOutOfRange;
        if (WholeShardCommands.CheckFlush(spec, arguments) is { } malformed)
            return malformed;
        if (spec.Name == "select")
            return Select(arguments);
        if (spec.Name == "scan")
            spec = ShardCommands.Table.Find(WholeShardCommands.ScanAllName)!;
        if (!spec.RunsOnShard)
        {
            ExecuteOnNode(spec, arguments);
            context.Keys.Budget.Caused.AddCall(spec, _arguments, _reply.Length);
            return null;
        }
        if (spec.Level > context.Level)
            run.Reject($"ERR '{spec.Name}' {CommandLevel.Requirement(spec.Level)}");
        CheckKeys(spec, arguments);
        if (CheckRoom(spec, arguments) is { } refusal)
            return refusal;
        ExecuteOnShard(spec, arguments);
        context.Keys.Budget.Caused.AddCall(spec, _arguments, _reply.Length);
        if (spec is { IsWrite: true, Scope: CommandScope.Node })
            run.Call.OnDatabaseWrite(context.Keys.Database, spec, arguments, _reply.Written);
        return null;
    }

    /// <summary>The selection is logged only together with the next write.</summary>
    private string? Select(ArgumentList arguments)
    {
        if (!Token.TryInteger(arguments[1], out var database))
            return RespErrorText.NotAnInteger;
        context.Keys.Database = (int)database;
        _reply.WriteOk();
        return null;
    }

    private void CheckKeys(CommandSpec spec, ArgumentList arguments)
    {
        if (run.MayPromote && SortCommand.HasPatterns(spec, arguments))
            run.PromoteOrReject(run.Call.OtherShardError);
        if (spec.Scope == CommandScope.Node)
        {
            var name = spec.IsListed ? spec.Name : "scan";
            if (run.Call.Range is not { FirstSlot: 0, LastSlot: HashSlot.Count - 1 })
                run.PromoteOrReject($"ERR '{name}' covers several shards and is not allowed from script");
            run.WaitFor(context.Intents?.AnyHolder());
            if (context.Keys.Budget.IsLimited)
                WorkBudget.Exceed();
            run.Call.Use(0);
            run.Call.Use(HashSlot.Count - 1);
        }
        foreach (var (index, _) in spec.KeysOf(arguments))
        {
            if (!spec.IsWrite && !run.Call.TryTrack(arguments[index], run.MayPromote))
                run.PromoteOrReject(run.Call.OtherShardError);
            var slot = HashSlot.Of(arguments[index]);
            if (!run.Call.Range.Holds(slot))
                run.PromoteOrReject(run.Call.OtherShardError);
            if (arguments.LengthOf(index) > ShardCommands.KeyBytesMax)
                run.Reject(ShardCommands.KeyTooLong(arguments.LengthOf(index)));
            run.WaitFor(context.Intents?.HolderOf(arguments[index]));
            run.Call.Use(slot);
        }
    }

    /// <summary>A script that has begun to write may finish even above maxmemory, as in Redis. On a full disk it
    /// must not, and it must not be left half done either. Quotas are checked when it has ended.</summary>
    private string? CheckRoom(CommandSpec spec, ArgumentList arguments)
    {
        if (context.Quotas?.OnCommand(spec, arguments) is { } refusal)
            run.Fail(refusal);
        if (spec.Has(CommandFlags.DenyOutOfMemory) && _diskRefusal is not null)
            run.Fail(_diskRefusal);
        if (spec.Has(CommandFlags.DenyOutOfMemory))
            return _memoryRefusal;
        if (spec.IsWrite)
            _memoryRefusal = null;
        return null;
    }

    private void ExecuteOnNode(CommandSpec spec, ArgumentList arguments)
    {
        try
        {
            if (!run.Call.TryExecute(spec, arguments, _reply))
                run.Reject(NotSupported(spec.Name));
        }
        catch (CommandException error)
        {
            run.Reject(error.Message);
        }
    }

    private void ExecuteOnShard(CommandSpec spec, ArgumentList arguments)
    {
        var outer = context.Reply;
        (context.Reply, context.Restriction, _reply.Budget) = (_reply, null, outer.Budget);
        try
        {
            CommandExecutor.Execute(spec, context, arguments);
        }
        finally
        {
            context.Reply = outer;
        }
        if (context.Restriction is { } restriction)
            run.Reject(restriction);
        if (_reply.Written.StartsWith("-ERR"u8)
            && RedisScriptCommands.FindOption(spec, arguments, context.HasNewerOptions) is { } option)
            run.Reject(NotSupported(option));
    }
}
