using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Users;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>An administrative or destructive command on its way to the <see cref="AuditLog"/>. It is recorded when its
/// request completes, even if the client has left by then.</summary>
internal sealed class CommandAudit
{
    private const int NamesMax = 32;
    private const int NameBytesMax = 256;

    private static readonly Audited[] s_byOrdinal =
        [Audited.No, .. AllCommands.Table.WithSubcommands.Select(Classify)];

    private readonly AuditLog _log;
    private readonly AuditEntry _entry;

    public CommandAudit(
        ConnectionSession session, Account? account, CommandSpec spec, ArgumentList arguments, int database)
    {
        _log = session.Server.Users.Audit;
        _entry = new AuditEntry(
            account?.Name, session.Remote, spec.Name.Replace('|', ' ').ToUpperInvariant(),
            TargetOf(spec, arguments, database), s_byOrdinal[spec.Ordinal] == Audited.AsChange);
    }

    private enum Audited { No, InLog, AsChange, IfReset, ByQueue }

    /// <summary>Has the request recorded when it completes, if its command is audited.</summary>
    public static void Watch(ConnectionSession session, ClientRequest request, CommandSpec spec)
    {
        switch (s_byOrdinal[spec.Ordinal])
        {
            case Audited.ByQueue:
                WatchQueue(session, request);
                break;
            case Audited.InLog or Audited.AsChange:
            case Audited.IfReset when request.Arguments.Count == 3 && Token.Is(request.Arguments[2], "RESET"u8):
                var audit = new CommandAudit(session, session.Account, spec, request.Arguments.List, session.Database);
                request.Connection.OnCompleting = audit.RecordResult;
                break;
        }
    }

    /// <summary>The code of an error reply, or null for any other reply.</summary>
    public static string? ErrorOf(ReadOnlySpan<byte> reply) =>
        reply is [(byte)'-', ..] ? Encoding.Latin1.GetString(reply[1..reply.IndexOfAny(" \r"u8)]) : null;

    /// <summary>A command that has failed may be malformed, with a secret in the place of a name.</summary>
    public void Record(string? error)
    {
        if (error is null)
            _log.Record(_entry, AuditOutcome.Ok);
        else if (error is "NOPERM" or "NOAUTH")
            _log.Record(_entry with { Target = "" }, AuditOutcome.Denied, error);
        else
            _log.Record(_entry with { Target = "" }, AuditOutcome.Failed, error);
    }

    /// <summary>The local commands of a transaction run as requests of their own.</summary>
    private static void WatchQueue(ConnectionSession session, ClientRequest exec)
    {
        var (queue, database) = (session.Transaction.Queue, session.Database);
        CommandAudit?[]? audits = null;
        for (var i = 0; i < queue.Count; i++)
        {
            var (spec, arguments) = (queue[i].Spec, queue[i].Arguments);
            if (spec.Name == "select"
                && ConnectionCommands.CheckSelect(session, spec, arguments.List, out var selected) is null)
                database = selected;
            if (s_byOrdinal[spec.Ordinal] == Audited.No || queue[i].IsLocal)
                continue;
            audits ??= new CommandAudit?[queue.Count];
            audits[i] = new CommandAudit(session, session.Account, spec, arguments.List, database);
        }
        if (audits is not null)
            exec.Connection.OnCompleting = RecorderOf(audits);
    }

    private static Action<ClientRequest> RecorderOf(CommandAudit?[] queue) => exec =>
    {
        var reply = exec.Reply.Written;
        var error = ErrorOf(exec) ?? (reply is [(byte)'*', not (byte)'-', ..] ? null : "EXECABORT");
        var at = reply.IndexOf((byte)'\n') + 1;
        foreach (var audit in queue)
        {
            audit?.Record(error ?? ErrorOf(reply[at..]));
            if (error is null)
                DeferredCommands.Skip(reply, ref at, count: 1);
        }
    };

    private void RecordResult(ClientRequest request) => Record(ErrorOf(request));

    private static string? ErrorOf(ClientRequest request) => request.Outcome == RequestOutcome.Answered
        ? ErrorOf(request.Reply.Written) : request.Outcome.ErrorText().Split(' ')[0];

    private static Audited Classify(CommandSpec spec) => spec.Name switch
    {
        "flushall" or "flushdb" or "swapdb" or "acl|setuser" or "acl|deluser" or "config|set" or "script|flush"
            or "function|load" or "function|delete" or "function|flush" or "function|restore" => Audited.AsChange,
        "client|kill" or "client|pause" or "client|unpause" or "client|unblock" or "script|kill" or "function|kill"
            or "config|resetstat" or "slowlog|reset" or "commandlog|reset" or "latency|reset" or "monitor"
            or "sync" => Audited.InLog,
        "acl|log" => Audited.IfReset,
        "exec" => Audited.ByQueue,
        _ => Audited.No,
    };

    private static string TargetOf(CommandSpec spec, ArgumentList arguments, int database) => spec.Name switch
    {
        "flushdb" => $"{database}",
        "swapdb" => Names(arguments, first: 1, step: 1),
        "acl|setuser" => Names(arguments, first: 2, step: arguments.Count),
        "acl|deluser" or "acl|log" or "function|delete" => Names(arguments, first: 2, step: 1),
        "config|set" => Names(arguments, first: 2, step: 2),
        _ => "",
    };

    /// <summary>ACL SETUSER without a name takes its first rule for one, and that rule may set a password.</summary>
    private static string Names(ArgumentList arguments, int first, int step)
    {
        var names = new List<string>();
        for (var i = first; i < arguments.Count && names.Count < NamesMax; i += step)
        {
            var name = arguments[i] is [var sign, ..] && "><#!$"u8.Contains(sign) ? Secrets.Placeholder : arguments[i];
            names.Add(Encoding.Latin1.GetString(name[..Math.Min(name.Length, NameBytesMax)]));
        }
        return string.Join(' ', names);
    }
}
