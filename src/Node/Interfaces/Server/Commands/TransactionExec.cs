using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Interfaces.Server.Scripting;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>EXEC: checks the queued commands and sends them to their shard as one <see cref="ExecCommand"/>.</summary>
internal static class TransactionExec
{
    public static void Exec(ConnectionSession session, ClientRequest request)
    {
        var transaction = session.Transaction;
        if (!transaction.IsOpen)
        {
            request.Fail(RespErrorText.ExecWithoutMulti);
            return;
        }
        ShardTarget target = default;
        var error = transaction.IsBroken ? RespErrorText.ExecAborted : FindTarget(session, out target);
        if ((error is null ? target.IsCross : error == RequestOutcome.CrossShard) && SplitTransaction.IsAllowed(session)
            && transaction.Queue.All(SplitTransaction.Covers))
        {
            new SplitTransaction(session, request).Start();
            return;
        }
        if (error != null)
        {
            transaction.Discard();
            request.Fail(error);
            return;
        }
        Send(session, request, target);
    }

    /// <summary>An EXEC that is refused as such ends the transaction too; the error to answer then.</summary>
    public static string Abort(ConnectionSession session, string error)
    {
        session.Transaction.Discard();
        return RespErrorText.ExecAbortedBy(error);
    }

    private static void Send(ConnectionSession session, ClientRequest request, ShardTarget target)
    {
        var (watched, queue) = session.Transaction.Take();
        if (target.ShardId == 0 && queue.Exists(command => command.Spec.IsScript))
            target = ClientScriptCall.AnyShard(session);
        if (target.ShardId == 0)
        {
            request.Reply.WriteArrayHeader(queue.Count);
            foreach (var command in queue)
                request.Reply.WriteRaw(AnswerHere(session, command, request).Written);
            request.Complete();
            return;
        }
        var arguments = request.Arguments;
        arguments.Clear();
        arguments.Add("shardstore.exec"u8);
        arguments.Add(watched.Count);
        foreach (var watch in watched)
        {
            arguments.Add(watch.Key);
            arguments.Add(watch.Version.Argument);
        }
        AddCommands(session, request, queue, hasWatches: watched.Count > 0);
        request.Spec = ShardCommands.Table.Resolve(arguments.List)!;
        request.IsWrite = queue.Exists(command => command.Spec.IsWrite);
        session.Transaction.Recycle(queue);
        if (request.Script is null)
            session.Submit(request, target);
        else
            ClientScriptCall.Submit(session, request, target);
    }

    /// <summary>A leader refuses a transaction like any other write, but clients expect EXECABORT.</summary>
    public static void ExplainRefusal(ClientRequest request)
    {
        if (request.Connection.Called.Name != "exec" || !request.Reply.Written.StartsWith("-OOM "u8))
            return;
        var refusal = Encoding.UTF8.GetString(request.Reply.Written[1..^2]);
        request.Reply.Clear();
        request.Reply.WriteError(RespErrorText.ExecAbortedBy(refusal));
    }

    /// <summary>On the connection, before it sends the reply of EXEC: does what had to wait for the shard, or undoes
    /// what could not wait if the transaction was aborted.</summary>
    public static void Finish(ClientRequest request)
    {
        var reply = request.Reply.Written;
        if (reply is not [(byte)'*', not (byte)'-', ..] && !reply.StartsWith("-SHARDSTORE.APPLIED"u8))
        {
            request.Connection.Undo?.Invoke();
            return;
        }
        foreach (var after in request.Connection.Afterwards!)
            after();
    }

    private static void AddCommands(
        ConnectionSession session, ClientRequest request, List<QueuedCommand> queue, bool hasWatches)
    {
        DeferredCommands? deferred = null;
        var firstDeferred = DeferredCommands.FirstPosition(session, queue, hasWatches);
        if (firstDeferred > 0)
        {
            (request.Connection.Undo, request.Connection.Afterwards) = (DeferredCommands.UndoFor(session), []);
            session.Hold();
        }
        var lastScript = queue.FindLastIndex(static command => command.Spec.IsScript || command.Spec.InnerAt > 0);
        var database = request.Database;
        request.Arguments.Add(queue.Count);
        // A transaction that the replies of its local commands have made too large is refused when it is submitted.
        for (var i = 0; i < queue.Count && request.Arguments.ByteCount <= ReplicaHostOptions.CommandBytesMax; i++)
        {
            // A later script may be the one that is loaded here. Like EVAL, that only fills the cache.
            var mayDefer = i >= firstDeferred && (i > lastScript || queue[i].Spec.Name != "script|load");
            if (!TryAddCommand(session, request, queue[i], mayDefer, ref database))
                (deferred ??= new(session, request)).Add(i, queue[i]);
        }
        if (deferred is null)
            return;
        (request.Connection.Afterwards ??= []).Add(deferred.Run);
        session.Hold();
    }

    /// <summary>Returns false if it has added only a placeholder.</summary>
    private static bool TryAddCommand(
        ConnectionSession session, ClientRequest request, QueuedCommand command, bool mayDefer, ref int database)
    {
        var arguments = request.Arguments;
        var refusal = AccessCheck.RefuseQueued(session, command, database)
            ?? WholeShardCommands.CheckFlush(command.Spec, command.Arguments.List)
            ?? DatabaseCommands.CheckRange(command.Spec, command.Arguments.List, session.Server.Live.DatabaseCount);
        if (refusal is null && command.Spec.Name == "select" && TryAddSelect(session, request, command, ref database))
            return true;
        if (refusal is null && !command.IsLocal)
        {
            arguments.Add(command.Arguments.Count);
            arguments.Add(command.Spec.Name == "scan" ? WholeShardCommands.ScanAllName : command.Arguments[0]);
            arguments.AddAll(command.Arguments.List.Slice(1));
            ClientScriptCall.Attach(session, request, command.Spec, command.Arguments.List);
            return true;
        }
        arguments.Add(0);
        var isDeferred = false;
        var reply = new RespWriter { Protocol = request.Reply.Protocol };
        if (refusal is not null)
            reply.WriteError(refusal);
        else if (command.Spec.Name is "publish" or "spublish")
            PubSubCommands.PublishAfter(session, command, request, reply);
        else if (isDeferred = mayDefer && !DeferredCommands.HasNoEffect(command))
            reply.WriteOk();
        else
            reply = RunHere(session, command, request.Reply.Protocol);
        arguments.Add(reply.Written);
        return !isDeferred;
    }

    /// <summary>The connection changes its database only if the transaction runs, so its next command must wait.
    /// </summary>
    private static bool TryAddSelect(
        ConnectionSession session, ClientRequest request, QueuedCommand select, ref int selected)
    {
        if (ConnectionCommands.CheckSelect(session, select.Spec, select.Arguments.List, out var database) != null)
            return false;
        DatabaseCommands.AddSelect(request.Arguments, selected = database);
        (request.Connection.Afterwards ??= []).Add(() => session.Database = database);
        session.Hold();
        return true;
    }

    private static RespWriter AnswerHere(ConnectionSession session, QueuedCommand command, ClientRequest request)
    {
        if (AccessCheck.RefuseQueued(session, command, session.Database) is not { } refusal)
            return RunHere(session, command, request.Reply.Protocol);
        var reply = new RespWriter();
        reply.WriteError(refusal);
        return reply;
    }

    /// <summary>Runs a command that touches no data, and returns its reply.</summary>
    internal static RespWriter RunHere(ConnectionSession session, QueuedCommand command, int protocol)
    {
        var request = new ClientRequest(DetachedOwner.Instance);
        request.Prepare(protocol);
        request.Spec = command.Spec;
        request.Arguments.AddAll(command.Arguments.List);
        CommandAudit.Watch(session, request, command.Spec);
        if (command.WriteReply is { } write)
            write(request.Reply);
        else
            CommandDispatcher.ExecuteGuarded(session, request);
        if (request.Failure is { } failure)
            session.Server.Live.Failures.Report(command.Spec.Name, failure);
        return request.Reply;
    }

    /// <summary>Finds the shard of the queued and the watched keys. It is 0 if there are none.</summary>
    private static RequestOutcome? FindTarget(ConnectionSession session, out ShardTarget target)
    {
        target = new() { MayCross = session.IsStandalone };
        var map = session.Map;
        foreach (var command in session.Transaction.Queue)
        {
            if (command.IsLocal)
                continue;
            var found = ShardTarget.OfAllSlots(map);
            if (command.Spec.Scope == CommandScope.Shard
                && ShardTarget.Find(map, command.Spec, command.Arguments.List, out found, target.MayCross) is { } error)
                return error;
            if (found.ShardId != 0 && (target = target.Join(found)) is { IsCross: true, MayCross: false })
                return RequestOutcome.CrossShard;
        }
        foreach (var watch in session.Transaction.Watched)
        {
            var error = target.Join(map, watch.Key, out target);
            if (error != null)
                return error;
        }
        return null;
    }
}
