using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Blocking;
using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Checks a request the way Redis does, in the same order (known, arity, login, transaction, keys), and
/// hands it to who executes it.</summary>
internal static class CommandDispatcher
{
    /// <summary>Not before it is known who the users are: what tells of other clients or changes the node. Requests for
    /// data are refused by the session, behind the redirections.</summary>
    private const CommandCategories NeedsUsers =
        CommandCategories.Admin | CommandCategories.Dangerous | CommandCategories.PubSub;

    private const string Suspended = "CLUSTERDOWN This cluster has stopped serving because one of its initial nodes "
        + "belongs to an older cluster; run `shardstore ctl alerts`";

    /// <summary>EXEC compares versions that WATCH may still be fetching: it must wait for all before it. So must
    /// SUBSCRIBE, MONITOR and HELLO, or the first pushed messages would come before replies that are still owed. A
    /// message must not announce a write before it happens, and a file must contain it. The others could be reordered
    /// by a split or merge.</summary>
    public static bool NeedsIdle(ConnectionSession session, CommandSpec? next) =>
        session.PinMap() || next?.Scope == CommandScope.Node
        || (next is ServerCommand && next.Name switch
        {
            "exec" => session.Transaction.HasWatches || PublishesAtOnce(session.Transaction.Queue),
            "publish" or "spublish" => !session.Transaction.IsOpen,
            var name => name is "subscribe" or "psubscribe" or "ssubscribe" or "monitor" or "hello"
                or "save" or "bgsave" or "sync",
        });

    /// <summary><paramref name="named"/> is the row that the first argument names, if there is one. A valid
    /// request fails with <paramref name="refusal"/> unless that is null.</summary>
    public static void Dispatch(ConnectionSession session, ClientRequest request, CommandSpec? named, string? refusal)
    {
        (request.Options.Asking, request.Database) = (session.IsAsking, session.Database);
        session.IsAsking = false;
        if (session.IsHeld)
            session.EndHold();
        ApplyReplyMode(session, request);
        var arguments = request.Arguments.List;
        var error = FindSpec(session, named, arguments, out var spec) ?? refusal;
        if (request.Arguments.SkippedBytes > 0)
            error = request.SizeRefusal;
        else if (error is null && IsSizable(session, request, spec) && session.Server.Memory.HasTooManyRequests)
            error = session.Server.Memory.RequestRefusal;
        var isQueued = error is null && session.Transaction.IsOpen && !spec.Has(CommandFlags.NotQueued);
        if (!isQueued)
            CommandAudit.Watch(session, request, spec);
        if (error != null)
        {
            session.Server.Calls.CountRefused(session.LoopIndex, spec);
            session.Transaction.Break();
            request.Fail(spec.Name == "exec" ? TransactionExec.Abort(session, error) : error);
            return;
        }
        session.Server.Calls.CountCall(session.LoopIndex, spec);
        request.Spec = request.Connection.Called = spec;
        session.LastCommand = spec.Name;
        if (session.Server.Monitors.IsWatched)
            session.Server.Monitors.Report(session, spec, arguments);
        if (isQueued)
            TransactionCommands.Queue(session, request);
        else
            ExecuteGuarded(session, request);
        if (session.Tracking is { } tracking && !session.Transaction.IsOpen && spec.Group != "connection")
            tracking.IsOpted = false;
    }

    /// <summary>A request that was already handed to another thread cannot be failed here, because it would be
    /// completed twice. In that case the exception closes the connection.</summary>
    internal static void ExecuteGuarded(ConnectionSession session, ClientRequest request)
    {
        var submitted = session.Submitter.SubmittedCount;
        try
        {
            Execute(session, request);
        }
        catch (Exception failure) when (!request.IsDone && !session.IsHeld
            && session.Submitter.SubmittedCount == submitted)
        {
            request.Fail(failure);
        }
    }

    /// <summary>A transaction that goes to a shard publishes only when its reply is next in order.</summary>
    private static bool PublishesAtOnce(IReadOnlyList<QueuedCommand> queue) =>
        queue.All(static command => command.IsLocal)
        && queue.Any(static command => command.Spec.Name is "publish" or "spublish");

    /// <summary>Larger requests have had to wait for their turn, which limits their number.</summary>
    private static bool IsSizable(ConnectionSession session, ClientRequest request, CommandSpec spec) =>
        request.Arguments.ByteCount + (sizeof(int) * request.Arguments.Count)
            is > ClientMemory.SmallRequestBytesMax and <= 2 * LargeRequests.LargeBytes
        || (session.Transaction.QueuedBytes > ClientMemory.SmallRequestBytesMax && spec.Name == "exec");

    /// <summary>Null when the command may run; else the error to answer.</summary>
    private static string? FindSpec(
        ConnectionSession session, CommandSpec? found, ArgumentList arguments, out CommandSpec spec)
    {
        spec = found ?? CommandSpec.None;
        if (found == null || found.Has(CommandFlags.Internal))
            return RespErrorText.UnknownCommand(Secrets.Redact(arguments, session.Server.Scripts));
        if (found.Subcommands.Length > 0 && arguments.Count > 1)
        {
            var sub = CommandTable.FindSubcommand(found, arguments[1]);
            if (sub == null)
                return RespErrorText.UnknownSubcommand(RespErrorText.Show(arguments[1]), found.Name.ToUpperInvariant());
            spec = sub;
        }
        if (!spec.TakesCount(arguments.Count))
            return RespErrorText.WrongArity(spec.Name);
        if (session.Server.Users.StaleError is { } stale && ReliesOnMetadata(found, spec))
            return stale;
        if ((session.Account ?? LoginCommands.LogInByCertificate(session)) is not { } account)
        {
            return spec.Has(CommandFlags.NoAuthentication) ? null
                : session.CertificateUser is null ? RespErrorText.NoAuthentication : ConnectionSession.UsersUnknown;
        }
        if (session.Server.IsSuspended && UsesData(spec))
            return Suspended;
        if (session.Server.Gate.Reason is not null && UsesData(spec))
            return session.Server.Gate.RefusalOf(spec);
        if ((spec.Categories & NeedsUsers) != 0 && !session.Server.Users.IsCurrent)
            return ConnectionSession.UsersUnknown;
        if (!account.Rights.HasAll && AccessCheck.Refuse(session, spec, arguments) is { } refusal)
            return refusal;
        if (session.IsStandalone && found.Name == "cluster")
            return "ERR This instance has cluster support disabled";
        if (session.IsListening && session.Protocol == 2 && !PubSubCommands.MayCallWhileListening(spec))
            return $"ERR Can't execute '{spec.Name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are "
                + "allowed in this context";
        return session.Server.Scripts.Running.Refuse(session, spec, arguments);
    }

    /// <summary>PING is included, because load balancers and clients use it to choose a node.</summary>
    private static bool ReliesOnMetadata(CommandSpec command, CommandSpec subcommand) =>
        command.Name is "cluster" or "ping" || (subcommand.Categories & NeedsUsers) != 0;

    /// <summary>The other commands let an operator log in and inspect the node.</summary>
    private static bool UsesData(CommandSpec command) =>
        command is not ServerCommand { Group: "connection" or "server" or "cluster" };

    private static void Execute(ConnectionSession session, ClientRequest request)
    {
        if (request.Spec is ServerCommand command)
            command.Handler(session, request);
        else if (DatabaseCommands.CheckRange(request.Spec, request.Arguments.List, session.Server.Live.DatabaseCount)
            is { } outOfRange)
            request.Fail(outOfRange);
        else if (session.IsStandalone && KeyFanOut.Covers(session, request.Spec, request.Arguments.List))
            new KeyFanOut(session, request).Start();
        else if (request.Spec.Scope == CommandScope.Shard)
            Route(session, request);
        else if (request.Spec.Scope == CommandScope.Node)
            NodeWideCommands.Run(session, request);
        else
            CommandReplies.Help(request);
    }

    private static void Route(ConnectionSession session, ClientRequest request)
    {
        var error = ShardTarget.Find(
            session.Map, request.Spec, request.Arguments.List, out var target, session.IsStandalone);
        if (error != null)
        {
            request.Fail(error);
            return;
        }
        ClientScriptCall.Attach(session, request, request.Spec, request.Arguments.List);
        if (request.Script is not null)
        {
            ClientScriptCall.Submit(session, request, target);
            return;
        }
        // The leader must first hear of the reads that this node's followers have just served.
        if (request.Spec.Has(CommandFlags.ReportsUsage))
            session.Server.Options.KeyUses?.SendToLeaders();
        request.IsWrite = request.Spec.IsWrite;
        var mayBlock = request.Spec is BlockingCommand or { InnerAt: > 0 };
        if (!mayBlock || !BlockedCall.TryStart(session, request, target))
            session.Submit(request, target);
    }

    /// <summary>The redirection for a slot that another node is known to lead; null when it is ours or held by the
    /// router until that is known.</summary>
    public static RequestOutcome? MovedElsewhere(ConnectionSession session, ShardTarget target)
    {
        var cluster = session.Server.Cluster;
        var leader = session.IsStandalone ? 0 : session.Map.Shard(target.ShardId)?.LeaderNode ?? 0;
        if (leader == 0 || leader == cluster.SelfNode || !cluster.IsReachable(leader)
            || cluster.Map.Node(leader) is not { } node)
            return null;
        return new RequestOutcome.NotLeader(target.Slot, node);
    }

    private static void ApplyReplyMode(ConnectionSession session, ClientRequest request)
    {
        request.Connection.IsSilent = session.ReplyMode != ReplyMode.On;
        if (session.ReplyMode == ReplyMode.SkipNext)
            session.ReplyMode = ReplyMode.On;
    }
}
