using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>MULTI, EXEC, DISCARD, WATCH, UNWATCH. The queue stays on the connection; EXEC sends it to its shard as one
/// request, which becomes part of one entry, so nothing comes between its commands.</summary>
internal static class TransactionCommands
{
    private const CommandFlags Flags =
        CommandFlags.NoScript | CommandFlags.Loading | CommandFlags.Stale | CommandFlags.Fast | CommandFlags.NotQueued;

    public static CommandSpec[] All =>
    [
        Row("multi", 1, Flags, Multi),
        Row("exec", 1, Flags & ~CommandFlags.Fast, TransactionExec.Exec),
        Row("discard", 1, Flags, Discard),
        Row("watch", -2, Flags, Watch) with { Keys = [KeySpec.KeysFrom(1, KeyPermissions.Any)] },
        Row("unwatch", 1, Flags & ~CommandFlags.NotQueued, Unwatch),
    ];

    /// <summary>Keeps a command for EXEC, after checking what can be checked now.</summary>
    public static void Queue(ConnectionSession session, ClientRequest request)
    {
        var error = WhyNotQueued(session, request);
        var command = error is null && !session.Transaction.IsBroken
            ? session.Transaction.Add(request.Spec, request.Arguments.List) : null;
        if (command is not null && !session.TryKeep())
            error = session.Server.Memory.StateRefusal;
        if (error != null)
        {
            session.Transaction.Break();
            request.Fail(error);
            return;
        }
        if (request.Spec.Name == "select"
            && ConnectionCommands.CheckSelect(session, request.Spec, request.Arguments.List, out var database) is null)
            session.Transaction.SelectedDatabase = database;
        if (command is not null && EarlyReplies.TryQueue(session, request, command))
            return;
        request.Reply.WriteSimple("QUEUED");
        request.Complete();
    }

    private static RequestOutcome? WhyNotQueued(ConnectionSession session, ClientRequest request)
    {
        var spec = request.Spec;
        if (spec.Has(CommandFlags.NoMulti) && !(spec.Name == "scan" && session.IsStandalone))
            return "ERR Command not allowed inside a transaction";
        var limits = session.Server.Options.Limits;
        if (session.Transaction.Queue.Count >= limits.QueuedCommandsMax)
            return $"ERR a transaction can contain at most {limits.QueuedCommandsMax} commands";
        if (session.Transaction.QueuedBytes + request.Arguments.ByteCount > limits.QueuedBytesMax)
            return $"ERR a transaction can contain at most {limits.QueuedBytesMax} bytes";
        var map = session.Map;
        if (spec.Name == "swapdb" && NodeWideCommands.RefuseSwap(session) is { } refusal)
            return refusal;
        if (spec.Scope == CommandScope.Node)
            return map.Shards.Length == 1 || session.IsStandalone
                ? null : "ERR Command covers several shards: not allowed inside a transaction";
        if (spec.Scope == CommandScope.Connection
            || (SplitTransaction.IsAllowed(session) && KeyFanOut.Covers(session, spec, request.Arguments.List)))
            return null;
        return ShardTarget.Find(map, spec, request.Arguments.List, out var target, session.IsStandalone)
            ?? CommandDispatcher.MovedElsewhere(session, target)
            ?? (spec.Has(CommandFlags.DenyOutOfMemory) && IsFull(session, target) ? MemoryLimit.Refusal : null);
    }

    /// <summary>Whether this node would have to store the write, and cannot make room for it. If it has yet to
    /// apply what may be a deletion, the decision is left to EXEC.</summary>
    private static bool IsFull(ConnectionSession session, ShardTarget target) =>
        session.Server.Live.Memory is { IsExhausted: true } memory && !memory.HasUnappliedFrom(long.MaxValue)
        && session.Map.Shard(target.ShardId)?.Replicas.Select(static replica => replica.Node)
            .Contains(session.Server.Cluster.SelfNode) == true;

    private static void Multi(ConnectionSession session, ClientRequest request)
    {
        if (session.Transaction.IsOpen)
        {
            request.Fail(RespErrorText.NestedMulti);
            return;
        }
        session.Transaction.Open();
        request.Reply.WriteOk();
        request.Complete();
    }

    private static void Discard(ConnectionSession session, ClientRequest request)
    {
        if (!session.Transaction.IsOpen)
        {
            request.Fail(RespErrorText.DiscardWithoutMulti);
            return;
        }
        session.Transaction.Discard();
        request.Reply.WriteOk();
        request.Complete();
    }

    private static void Unwatch(ConnectionSession session, ClientRequest request)
    {
        session.Transaction.Unwatch();
        request.Reply.WriteOk();
        request.Complete();
    }

    /// <summary>Asks the shard for the keys' versions. The connection holds EXEC back until they are here.</summary>
    private static void Watch(ConnectionSession session, ClientRequest request)
    {
        var transaction = session.Transaction;
        if (transaction.IsOpen)
        {
            request.Fail(RespErrorText.WatchInsideMulti);
            return;
        }
        var arguments = request.Arguments.List;
        var error = ShardTarget.Find(session.Map, request.Spec, arguments, out var target, session.IsStandalone);
        if (error == null && arguments.Count - 1 > session.Server.Options.Limits.WatchedKeysMax)
            error = TooManyWatches(session);
        if (error != null)
        {
            request.Fail(error);
            return;
        }
        var watches = transaction.BeginWatch();
        var command = new RespArguments();
        command.Add("shardstore.watch"u8);
        command.AddAll(arguments.Slice(1));
        new ShardFanOut(session, request, command, (shards, reply) => Keep(session, shards, reply, watches))
            .Start(target);
    }

    private static string TooManyWatches(ConnectionSession session) =>
        $"ERR at most {session.Server.Options.Limits.WatchedKeysMax} keys can be watched";

    private static void Keep(ConnectionSession session, ShardFanOut shards, RespWriter reply, WatchedKeys watches)
    {
        var part = shards.Parts[0];
        var (at, countBefore) = (0, watches.All.Count);
        var count = FanOut.ReadNumber(part.Reply.Written, ref at);
        for (var i = 1; i <= count; i++)
        {
            var version = (ulong)FanOut.ReadNumber(part.Reply.Written, ref at);
            watches.Add(new WatchedKey(part.Arguments[i].ToArray(), new KeyVersion(part.Database, version)));
        }
        var error = watches.All.Count > session.Server.Options.Limits.WatchedKeysMax ? TooManyWatches(session)
            : session.TryKeep() ? null : session.Server.Memory.StateRefusal;
        if (error is null)
        {
            reply.WriteOk();
            return;
        }
        watches.Truncate(countBefore);
        reply.WriteError(error);
    }
}
