using System.Collections.Frozen;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Extensions.Logging;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Forwarding;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Interfaces.Server.Tracking;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Scripting;

/// <summary>Connects the scripts of a request to their client. They run on another thread than the connection, so only
/// the deferred actions may use the session's state.</summary>
internal sealed partial class ClientScriptCall(ConnectionSession session, ClientRequest request)
    : ScriptCall, IScriptTrace
{
    private const int ShownArgumentsMax = 32;
    private const int TracedKeysMax = 256;

    /// <summary>Log messages are dropped once a script has deferred this much, which is about 500 of them.</summary>
    private const int LoggedBytesMax = 256 << 10;

    /// <summary>MONITOR shows this much of the commands of a request's scripts, which is about 20,000 short ones.
    /// </summary>
    private const int MonitoredBytesMax = 1 << 20;

    /// <summary>These commands reply at once, change nothing, and do not depend on the state of the connection.
    /// </summary>
    private static readonly FrozenSet<string> s_immediate =
    [
        "ping", "echo", "time", "wait", "waitaof", "lastsave", "lolwut", "cluster|keyslot", "pubsub|numsub",
        "pubsub|shardnumsub", "pubsub|numpat", "pubsub|channels", "pubsub|shardchannels", "slowlog|get", "slowlog|len",
        "commandlog|get", "commandlog|len", "command|count", "command|getkeys", "command|getkeysandflags",
        "memory|doctor", "memory|malloc-stats", "memory|purge",
    ];

    private readonly Account? _account = session.Account;

    // These do not count as deferred bytes, so that a monitor cannot make a script exceed its limits.
    private List<byte[]>? _monitored;
    private int _monitoredBytes;

    public string UserName => _account?.Name ?? "";

    public List<ulong>? KeyHashes { get; private set; } = [];

    public bool HasPublished { get; private set; }

    /// <summary>Null unless the client caches what the scripts read.</summary>
    public ScriptReads? Reads { get; set; }

    protected override CommandTable Commands => AllCommands.Table;

    protected override int DatabaseCount => session.Server.Live.DatabaseCount;

    protected override Version RedisVersion => session.Server.RedisVersion;

    protected override ScriptMemory Memory => ScriptDirectory.Memory;

    protected override string OtherShardError =>
        session.IsStandalone ? RequestOutcome.StandaloneCrossShard : base.OtherShardError;

    /// <summary>If the command is a script, looks it up and adds it to the request. A failed lookup is reported by the
    /// shard, which may have a recorded reply for SHARDSTORE.ONCE instead.</summary>
    public static void Attach(
        ConnectionSession session, ClientRequest request, CommandSpec spec, ArgumentList arguments)
    {
        if (ShardCommands.Table.Unwrap(spec, ref arguments) is not { IsScript: true } command)
            return;
        request.Script ??= new ClientScriptCall(session, request);
        request.Script.Programs.Add(session.Server.Scripts.Find(command, arguments[1]));
    }

    /// <summary>A script without keys runs on a shard that this node leads, if there is one.</summary>
    public static ShardTarget AnyShard(ConnectionSession session) =>
        (session.Map.Shard(session.Server.Cluster.LedShards.FirstOrDefault()) ?? session.Map.ShardOfSlot(0)) is { } any
            ? new ShardTarget(any.Id, any.FirstSlot) { MayCross = session.IsStandalone } : default;

    /// <summary>Sends a request with scripts to its shard. They may write, so they are ordered like writes.</summary>
    public static void Submit(ConnectionSession session, ClientRequest request, ShardTarget target)
    {
        if (target.ShardId == 0 && request.Spec.InnerAt > 0)
        {
            request.Fail(OnceCommand.InnerRefused);
            return;
        }
        target = target.ShardId != 0 ? target : AnyShard(session);
        if (session.Map.Shard(target.ShardId) is not { } shard)
        {
            request.Fail(RespErrorText.SlotNotServed);
            return;
        }
        request.IsWrite = true;
        request.Script!.Range = shard.Range;
        session.Submit(request, target);
        // A monitor must see the script's commands before the next ones of the pipeline.
        if (session.Server.Monitors.IsWatched)
            session.Hold();
    }

    public override void SetRunning(bool isRunning)
    {
        var (running, arguments) = (session.Server.Scripts.Running, request.Arguments);
        var visible = isRunning ? Secrets.VisibleCount(arguments.List, session.Server.Scripts) : 0;
        var shown = Enumerable.Range(0, request.Spec.IsListed ? Math.Min(visible, ShownArgumentsMax) : 1);
        string[] command = [.. shown.Select(i => RespErrorText.Show(arguments[i]))];
        var isUnplaced = isRunning && session.IsStandalone && request.Spec.IsScript && arguments[2] is [(byte)'0'];
        if (isRunning)
            running.Add(new(this, command, session.Server.Clock) { IsUnplaced = isUnplaced });
        else
            running.Remove(this);
    }

    /// <summary>Keys that a script has not declared also keep their shard from being split between them.</summary>
    public override void Finish()
    {
        var routed = Math.Max(0, request.Slot);
        var (lowest, highest) = (Math.Min(Slots.Lowest, routed), Math.Max(Slots.Highest, routed));
        if (lowest < highest && !session.IsStandalone)
            session.Server.Options.Crossings.Add(lowest, highest);
        foreach (var line in CollectionsMarshal.AsSpan(_monitored))
            session.Server.Monitors.Publish(line, isForwarded: session.Connection is null);
        base.Finish();
    }

    protected override void OnRunBegun() => (_monitored, _monitoredBytes, HasPublished) = (null, 0, false);

    protected override void OnCommand(int database, CommandSpec spec, ArgumentList arguments)
    {
        Trace(spec, arguments);
        var monitors = session.Server.Monitors;
        if (!monitors.IsWatched || _monitoredBytes >= MonitoredBytesMax
            || monitors.LineOf(database, "lua", spec, arguments) is not { } line)
            return;
        (_monitored ??= []).Add(line);
        if ((_monitoredBytes += line.Length) >= MonitoredBytesMax)
            _monitored.Add(monitors.LineOf(database, "lua", spec, new ArgumentList("(truncated)"u8, [11]))!);
    }

    protected override bool TryTrack(ReadOnlySpan<byte> key, bool mayPromote) =>
        Reads?.TryTrack(key, mayPromote) != false;

    protected override void OnDatabaseWrite(
        int database, CommandSpec spec, ArgumentList arguments, ReadOnlySpan<byte> reply)
    {
        var audit = new CommandAudit(session, _account, spec, arguments, database);
        var error = CommandAudit.ErrorOf(reply);
        Defer(() => audit.Record(error), bytes: 0);
    }

    protected override string? Authorize(CommandSpec spec, ArgumentList arguments, int database, bool isDryRun)
    {
        var rights = _account?.Rights ?? UserRights.None;
        var refusal = rights.HasAll ? Refusal.None
            : AccessCheck.CheckNested(rights, spec, arguments, database, session.Server.Cluster.Map.Changes);
        if (refusal.IsNone && !isDryRun)
            session.Server.Options.KeyUses?.OnScriptCommand(request, database, spec, arguments);
        if (refusal.IsNone)
            return null;
        if (!isDryRun && DeferredBytes < LoggedBytesMax)
            NoteRefusal(refusal.Kind, AccessCheck.SubjectOf(refusal, spec, arguments));
        if (refusal.Kind == RefusalKind.Database)
            return "ERR ACL failure in script: " + Refusal.NoDatabase;
        return "ERR The user executing the script " + refusal.Kind switch
        {
            RefusalKind.Command => "can't run this command or subcommand",
            RefusalKind.Key => "can't access at least one of the keys mentioned in the command arguments",
            _ => "can't publish to the channel mentioned in the command",
        };
    }

    protected override bool TryExecute(CommandSpec spec, ArgumentList arguments, RespWriter reply)
    {
        if (spec.Name is "publish" or "spublish")
        {
            var message = new RespArguments();
            message.AddAll(arguments);
            if (PubSubCommands.PreparePublish(session, new QueuedCommand(spec, message), reply, out var send)
                is { } refusal)
                throw new CommandException(refusal is RequestOutcome.NotLeader ? OtherShardError : refusal.ErrorText());
            HasPublished = true;
            Defer(() => Publish(send, message.ByteCount), message.ByteCount);
            return true;
        }
        if (spec.Name == "info")
        {
            StatusReportCommand.RunInScript(session, arguments, reply);
            return true;
        }
        if (!s_immediate.Contains(spec.Name))
            return false;
        var inner = new ClientRequest(DetachedOwner.Instance);
        inner.Prepare(reply.Protocol);
        inner.Spec = spec;
        inner.Arguments.AddAll(arguments);
        ((ServerCommand)spec).Handler(session, inner);
        reply.WriteRaw(inner.Reply.Written);
        return true;
    }

    protected override void Log(int level, string message)
    {
        var (log, severity, name) = (session.Server.Scripts.Log, LogLevel.Trace + level, Current!.Name);
        if (!log.IsEnabled(severity) || DeferredBytes >= LoggedBytesMax)
            return;
        var text = Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(message));
        var line = string.Concat(text.Select(letter => char.IsControl(letter) ? ' ' : letter));
        Defer(() => LogMessage(log, severity, name, line), line.Length);
    }

    [LoggerMessage(EventId = 5300, Message = "Script {Script}: {Text}")]
    private static partial void LogMessage(ILogger log, LogLevel level, string script, string text);

    private void Trace(CommandSpec spec, ArgumentList arguments)
    {
        if (!Current!.MayHandOver && BatchRules.HandsOver(spec))
            Current.MayHandOver = true;
        if (RevealedKeys.ReadsUnnamedKeys(spec, arguments))
            KeyHashes = null;
        for (var keys = spec.KeysOf(arguments); KeyHashes is { } hashes && keys.MoveNext();)
        {
            if (hashes.Count == TracedKeysMax)
                KeyHashes = null;
            else if (RevealedKeys.HashOf(arguments[keys.Current.Index]) is var hash && !hashes.Contains(hash))
                hashes.Add(hash);
        }
    }

    /// <summary>A connection of this node finishes its requests in order, and after their keys are released.</summary>
    private void Publish(Action send, int bytes)
    {
        if (request.Forwarding.IsFromPeer)
            session.Server.Options.Gateway!.HeldMessages.Send(request, send, bytes);
        else
            send();
    }

    private void NoteRefusal(RefusalKind kind, string subject) =>
        Defer(() => AccessCheck.Note(session, kind, subject, UserName, "lua"), subject.Length);
}
