using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Asks the shards for what a reply needs, passes on a function that writes the reply, and completes the
/// request.</summary>
internal delegate void PrepareReply(
    ConnectionSession session, ClientRequest request, Action<Action<RespWriter>> answer);

/// <summary>The statistics that are taken from the shards when their command is queued. The transaction would have to
/// lock all shards to count keys, and across shards it cannot see how a key has been used.</summary>
internal static class EarlyReplies
{
    /// <summary>Returns false for any other command. Otherwise, it answers the request.</summary>
    public static bool TryQueue(ConnectionSession session, ClientRequest request, QueuedCommand queued)
    {
        PrepareReply? prepare = request.Spec.Name == "info" ? StatusReportCommand.Prepare
            : request.Spec.Name == "memory|stats" ? MemoryCommands.PrepareStatistics
            : request.Spec.Has(CommandFlags.ReportsUsage) && session.IsStandalone ? PrepareUsage : null;
        if (prepare is null)
            return false;
        session.Hold();
        queued.WriteReply = reply => reply.WriteError($"ERR '{queued.Spec.Name}' failed when it was queued");
        prepare(session, request, write =>
        {
            queued.WriteReply = write;
            request.Reply.WriteSimple("QUEUED");
        });
        return true;
    }

    private static void PrepareUsage(
        ConnectionSession session, ClientRequest request, Action<Action<RespWriter>> answer)
    {
        request.Database = session.Transaction.SelectedDatabase ?? request.Database;
        new Lookup(session, request, answer).Start();
    }

    /// <summary>Runs the command outside the transaction. An error is also its reply in the transaction.</summary>
    private sealed class Lookup(ConnectionSession session, ClientRequest request, Action<Action<RespWriter>> answer)
        : FanOut(session, request)
    {
        public void Start()
        {
            CommandDispatcher.ExecuteGuarded(Session, AddPart(Parent.Spec, Parent.Arguments.List));
            Continue();
        }

        protected override bool Keeps(ClientRequest part) => true;

        protected override ClientRequest? FindFailure() => null;

        protected override void Merge(RespWriter reply)
        {
            Parts[0].WriteOutcome(isStandalone: true);
            var written = Parts[0].Reply.Written.ToArray();
            answer(later => later.WriteRaw(written));
        }
    }
}
