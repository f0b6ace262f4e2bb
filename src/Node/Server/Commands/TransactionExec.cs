using ShardStore.Engine;
using ShardStore.Node.Replication;
using ShardStore.Node.Requests;
using ShardStore.Node.Routing;
using ShardStore.Node.Server.FanOuts;
using ShardStore.Node.Server.Scripting;
using ShardStore.Resp;

namespace ShardStore.Node.Server.Commands;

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
        var error = transaction.IsBroken ? RespErrorText.ExecAborted : FindTarget(session, out _);
        if (error == RequestOutcome.CrossShard && SplitTransaction.IsAllowed(session)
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
        FindTarget(session, out var target);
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
            arguments.Add((long)watch.Version);
        }
        arguments.Add(queue.Count);
        // A transaction that the replies of its local commands have made too large is refused when it is submitted.
        foreach (var command in queue.TakeWhile(_ => arguments.ByteCount <= ReplicaHostOptions.CommandBytesMax))
            AddCommand(session, request, command);
        request.Spec = ShardCommands.Table.Resolve(arguments.List)!;
        request.IsWrite = queue.Exists(command => command.Spec.IsWrite);
        if (request.Script is null)
            session.Submit(request, target);
        else
            ClientScriptCall.Submit(session, request, target);
    }

    /// <summary>On the connection, before it sends the reply of EXEC: publishes what was to be, if all was carried out.
    /// </summary>
    public static void Finish(ClientRequest request)
    {
        if (request.Reply.Written is not [(byte)'*', not (byte)'-', ..])
            return;
        foreach (var after in request.Afterwards!)
            after();
    }

    private static void AddCommand(ConnectionSession session, ClientRequest request, QueuedCommand command)
    {
        var arguments = request.Arguments;
        var refusal = AccessCheck.RefuseQueued(session, command);
        if (refusal is null && command.Spec.Scope != CommandScope.Connection)
        {
            arguments.Add(command.Arguments.Count);
            arguments.AddAll(command.Arguments.List);
            ClientScriptCall.Attach(session, request, command.Spec, command.Arguments.List);
            return;
        }
        arguments.Add(0);
        var reply = new RespWriter { Protocol = request.Reply.Protocol };
        if (refusal is not null)
            reply.WriteError(refusal);
        else if (command.Spec.Name is "publish" or "spublish")
            PubSubCommands.PublishAfter(session, command, request, reply);
        else
            reply = RunHere(session, command, request.Reply.Protocol);
        arguments.Add(reply.Written);
    }

    private static RespWriter AnswerHere(ConnectionSession session, QueuedCommand command, ClientRequest request)
    {
        if (AccessCheck.RefuseQueued(session, command) is not { } refusal)
            return RunHere(session, command, request.Reply.Protocol);
        var reply = new RespWriter();
        reply.WriteError(refusal);
        return reply;
    }

    /// <summary>Commands that touch no data run before the transaction is sent; nobody can tell.</summary>
    private static RespWriter RunHere(ConnectionSession session, QueuedCommand command, int protocol)
    {
        var request = new ClientRequest(DetachedOwner.Instance);
        request.Prepare(protocol);
        request.Spec = command.Spec;
        request.Arguments.AddAll(command.Arguments.List);
        CommandDispatcher.ExecuteGuarded(session, request);
        if (request.Failure is { } failure)
            session.Server.Live.Failures.Report(command.Spec.Name, failure);
        return request.Reply;
    }

    /// <summary>Null when all keys of the queue and the watches are on one shard; none at all is shard 0.</summary>
    private static RequestOutcome? FindTarget(ConnectionSession session, out ShardTarget target)
    {
        target = default;
        var map = session.Map;
        foreach (var command in session.Transaction.Queue)
        {
            if (command.Spec.Scope == CommandScope.Connection)
                continue;
            var found = ShardTarget.OfAllSlots(map);
            // The only shard may have been split since the command was queued.
            var error = command.Spec.Scope == CommandScope.Node
                ? (map.Shards.Length > 1 ? RequestOutcome.CrossShard : null)
                : ShardTarget.Find(map, command.Spec, command.Arguments.List, out found);
            if (error == null && found.ShardId == 0 && command.Spec.IsScript)
                continue;
            if (error == null && target.ShardId != 0 && found.ShardId != target.ShardId)
                error = RequestOutcome.CrossShard;
            if (error != null)
                return error;
            target = target.Join(found);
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
