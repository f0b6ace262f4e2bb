using System.Collections.Immutable;
using ShardStore.Engine;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Scripting;

/// <param name="Call">The request's scripts.</param>
/// <param name="Command">The beginning of the request, for FUNCTION STATS.</param>
/// <param name="Clock">The node's clock.</param>
internal sealed record RunningScript(ScriptCall Call, string[] Command, IClock Clock)
{
    private readonly long _startMicros = Clock.MonotonicMicros;

    public long DurationMs => (Clock.MonotonicMicros - _startMicros) / 1000;

    /// <summary>A client of the standalone port has declared no keys, so nobody can tell which shard is busy.
    /// </summary>
    public bool IsUnplaced { get; init; }

    public bool IsFunction => Call.Current is not EvalScript;

    public string BusyError =>
        $"BUSY Shard {Call.Range.Id} is running a script. Stop it with {(IsFunction ? "FUNCTION" : "SCRIPT")} KILL.";
}

/// <summary>The long-running scripts of a node, at most one for each shard. Thread-safe.</summary>
internal sealed class RunningScripts
{
    private ImmutableArray<RunningScript> _all = [];

    public ImmutableArray<RunningScript> All => _all;

    public void Add(RunningScript script) => ImmutableInterlocked.Update(ref _all, all => all.Add(script));

    public void Remove(ScriptCall call) =>
        ImmutableInterlocked.Update(ref _all, all => all.RemoveAll(script => script.Call == call));

    /// <summary>Once a script has run longer than busy-reply-threshold, commands for its shard fail instead of waiting.
    /// So does PING, which is how tools for Redis detect the condition.</summary>
    public string? Refuse(ConnectionSession session, CommandSpec spec, ArgumentList arguments)
    {
        foreach (var script in _all)
        {
            if (session.Server.Live.BusyMsMin is not (> 0 and var threshold) || script.DurationMs < threshold)
                continue;
            if (script.IsUnplaced && session.IsStandalone && (spec.RunsOnShard || spec.Name == "exec"))
                return script.BusyError;
            if (spec.Name == "ping" || (spec.RunsOnShard
                && ShardTarget.Find(session.Map, spec, arguments, out var target) is null
                && target.ShardId == script.Call.Range.Id))
                return script.BusyError;
        }
        return null;
    }

    /// <summary>Stops all long-running scripts, or all such functions. Returns null or the error.</summary>
    public string? Kill(bool isFunction)
    {
        var all = _all;
        var matching = all.RemoveAll(script => script.IsFunction != isFunction);
        foreach (var script in matching)
            script.Call.IsKilled = true;
        return all.IsEmpty ? "NOTBUSY No scripts in execution right now." : matching.IsEmpty ? all[0].BusyError : null;
    }
}
