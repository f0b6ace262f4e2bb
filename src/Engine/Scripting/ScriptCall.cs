using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Accompanies a request that contains scripts: EVAL or FCALL itself, or a transaction or SHARDSTORE.ONCE
/// around them. The server implements what concerns the client and the node. A request may be run several times, on any
/// thread, so everything that others could notice is deferred until its last run has been committed.</summary>
public abstract class ScriptCall
{
    private List<Action>? _deferred;

    /// <summary>For each script in the request, in order, the program or the error that looking it up gave.</summary>
    public List<(LuaProgram? Program, string? Error)> Programs { get; } = new(capacity: 1);

    /// <summary>The shard whose keys the scripts may use.</summary>
    public ShardRange Range { get; set; }

    /// <summary>The lowest and the highest slot that the scripts have used.</summary>
    public (int Lowest, int Highest) Slots { get; private set; }

    /// <summary>The program that is running or has run last.</summary>
    public LuaProgram? Current { get; internal set; }

    /// <summary>Any thread may set this to stop the request.</summary>
    public bool IsKilled { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The transaction whose lock has ended the last run.</summary>
    public long? AwaitedIntent { get; internal set; }

    /// <summary>The widest reach among the programs. A program that has needed other shards once keeps that reach.
    /// </summary>
    public ScriptReach Reach
    {
        get => Programs.Max(static each => each.Program?.Reach ?? ScriptReach.OwnShard);
        set
        {
            foreach (var (program, _) in Programs)
            {
                if (program is { Reach: not ScriptReach.OtherShards })
                    program.Reach = value;
            }
        }
    }

    /// <inheritdoc cref="LuaProgram.MayHandOver"/>
    public bool MayHandOver => Programs.Exists(static each => each.Program?.MayHandOver == true);

    public bool HasWrites => !EffectsCommand.IsEmpty(Effects);

    /// <summary>The <see cref="EffectsCommand"/> that takes the request's place in the log.</summary>
    internal RespArguments Effects { get; } = new();

    protected internal long DeferredBytes { get; private set; }

    protected internal virtual string OtherShardError =>
        "ERR Script attempted to access a non local key in a cluster node";

    protected internal virtual int DatabaseCount => DatabaseCommands.DefaultCount;

    protected internal virtual Version RedisVersion => ShardCommands.RedisVersion;

    protected internal abstract CommandTable Commands { get; }

    protected internal abstract ScriptMemory Memory { get; }

    /// <summary>Is called before and after a run that is expected to take long.</summary>
    public abstract void SetRunning(bool isRunning);

    /// <summary>Is called on the connection, before it sends the reply of a committed run.</summary>
    public virtual void Finish() => _deferred?.ForEach(action => action());

    internal void BeginRun(ulong version)
    {
        EffectsCommand.Begin(Effects, version);
        (_deferred, DeferredBytes, Slots, AwaitedIntent) = (null, 0, (HashSlot.Count, -1), null);
        OnRunBegun();
    }

    internal void Use(int slot) => Slots = (Math.Min(Slots.Lowest, slot), Math.Max(Slots.Highest, slot));

    /// <summary>Returns null if the user may call the command, and otherwise the error.</summary>
    protected internal abstract string? Authorize(
        CommandSpec spec, ArgumentList arguments, int database, bool isDryRun);

    /// <summary>Hears of each command that a script is allowed to call.</summary>
    protected internal virtual void OnCommand(int database, CommandSpec spec, ArgumentList arguments)
    {
    }

    /// <summary>Hears of each key before a command reads it. With <paramref name="mayPromote"/>, it may return false to
    /// have the request repeated as a transaction on the client's node.</summary>
    protected internal virtual bool TryTrack(ReadOnlySpan<byte> key, bool mayPromote) => true;

    /// <summary>Receives the reply of each command that changes whole databases.</summary>
    protected internal virtual void OnDatabaseWrite(
        int database, CommandSpec spec, ArgumentList arguments, ReadOnlySpan<byte> reply)
    {
    }

    /// <summary>Whatever an earlier run has done no longer counts.</summary>
    protected virtual void OnRunBegun()
    {
    }

    /// <summary>Executes a command that does not run on a shard. Returns false if that is not supported.</summary>
    /// <exception cref="CommandException">The command fails for a reason that Redis does not have.</exception>
    protected internal abstract bool TryExecute(CommandSpec spec, ArgumentList arguments, RespWriter reply);

    /// <summary>The level ranges from 0 (debug) to 3 (warning).</summary>
    protected internal abstract void Log(int level, string message);

    protected void Defer(Action action, int bytes)
    {
        const int overheadBytes = 512;
        (_deferred ??= []).Add(action);
        DeferredBytes += overheadBytes + bytes;
    }
}
