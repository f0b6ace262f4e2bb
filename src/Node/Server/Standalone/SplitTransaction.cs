using ShardStore.Engine;
using ShardStore.Node.Requests;
using ShardStore.Node.Server.Commands;
using ShardStore.Resp;

namespace ShardStore.Node.Server.Standalone;

/// <summary>With split-transactions, runs a transaction that spans shards as a pipeline. Many libraries wrap every
/// pipeline in MULTI without needing atomicity. Owned by the connection's loop.</summary>
internal sealed class SplitTransaction(ConnectionSession session, ClientRequest exec) : IRequestOwner
{
    private const long ReplyBytesMax = 512 << 20;

    private readonly List<ClientRequest> _commands = [];
    private int _open = 1;

    public bool IsGone => exec.IsAbandoned;

    public ReplyBudget? ReplyBudget => exec.Reply.Budget;

    /// <summary>A client that uses WATCH certainly relies on atomicity.</summary>
    public static bool IsAllowed(ConnectionSession session) =>
        session.IsStandalone && session.Server.Live.SplitsTransactions && !session.Transaction.HasWatches;

    /// <summary>Other commands behave differently outside a transaction, or wait for the ones before them.</summary>
    public static bool Covers(QueuedCommand command) =>
        command.Spec is { Scope: CommandScope.Shard } and not BlockingCommand;

    public void Start()
    {
        foreach (var command in session.Transaction.Take().Queue)
        {
            var request = new ClientRequest(this);
            request.Prepare(exec.Reply.Protocol);
            request.Arguments.AddAll(command.Arguments.List);
            request.Spec = command.Spec;
            request.SubmittedMicros = request.ReceivedMicros = exec.ReceivedMicros;
            _commands.Add(request);
            _open++;
            if (AccessCheck.RefuseQueued(session, command) is { } refusal)
                request.Fail(refusal);
            else
                CommandDispatcher.ExecuteGuarded(session, request);
        }
        Leave();
    }

    public void OnCompleted(ClientRequest request, int replyBytes)
    {
        if (!request.WasForwarded)
            AnswerCounts.AddServed(session.Server, request, exec.ReceivedMicros);
        Leave();
    }

    private void Leave()
    {
        if (--_open > 0)
            return;
        exec.Reply.MayOverdraw = _commands.Exists(command => command.Spec.IsWrite);
        exec.Reply.WriteArrayHeader(_commands.Count);
        foreach (var command in _commands)
        {
            if (exec.Reply.Length <= ReplyBytesMax)
                exec.Reply.WriteRaw(command.Reply.Written);
            else
                exec.Reply.WriteError($"ERR the command was executed, but the replies exceed {ReplyBytesMax} bytes");
            command.Reply.Clear();
        }
        exec.Complete();
    }
}
