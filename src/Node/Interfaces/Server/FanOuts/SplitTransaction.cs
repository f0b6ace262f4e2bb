using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.Commands;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.FanOuts;

/// <summary>With split-transactions, runs a transaction that spans shards as a pipeline. Many libraries wrap every
/// pipeline in MULTI without needing atomicity.</summary>
internal sealed class SplitTransaction(ConnectionSession session, ClientRequest exec) : FanOut(session, exec)
{
    private const long ReplyBytesMax = 512 << 20;

    /// <summary>A client that uses WATCH certainly relies on atomicity.</summary>
    public static bool IsAllowed(ConnectionSession session) =>
        session.IsStandalone && session.SplitsTransactions && !session.Transaction.HasWatches;

    /// <summary>Other commands behave differently outside a transaction, or wait for the ones before them.</summary>
    public static bool Covers(QueuedCommand command) =>
        command.Spec is { Scope: CommandScope.Shard } and not BlockingCommand;

    public void Start()
    {
        foreach (var command in Session.Transaction.Take().Queue)
        {
            var part = AddPart(command.Spec, command.Arguments.List);
            if (AccessCheck.RefuseQueued(Session, command, Session.Database) is { } refusal)
                part.Fail(refusal);
            else
                CommandDispatcher.ExecuteGuarded(Session, part);
        }
        Continue();
    }

    protected override bool Keeps(ClientRequest part)
    {
        AnswerCounts.AddServed(Session.Server, part, Parent.Connection.ReceivedMicros);
        part.WriteOutcome(isStandalone: true);
        return true;
    }

    protected override ClientRequest? FindFailure() => null;

    protected override void Merge(RespWriter reply)
    {
        reply.MayOverdraw = Parts.Exists(static part => part.Spec.IsWrite);
        reply.WriteArrayHeader(Parts.Count);
        foreach (var part in Parts)
        {
            if (reply.Length <= ReplyBytesMax)
                reply.WriteRaw(part.Reply.Written);
            else
                reply.WriteError($"ERR the command was executed, but the replies exceed {ReplyBytesMax} bytes");
            part.Reply.Clear();
        }
    }
}
