using ShardStore.Resp;

namespace ShardStore.Engine;

/// <summary>Tries a write that may be too large on the leader, before it is logged. The write runs on a write buffer
/// that is then discarded. Its reply is built against the node's budget, and the memory stays with the request, which
/// builds the reply again when it is applied. Nothing else may use the store meanwhile.</summary>
public static class WriteTrial
{
    /// <summary>A command may store any amount, so the trial ends when it has buffered this much more than the
    /// request contains.</summary>
    private const int BufferedBytesMax = 16 << 20;

    /// <summary>Returns the error with which the request must be refused, or null.</summary>
    public static string? Run(
        ShardStateMachine machine, Invocation request, ulong index, long timeMs, DatabaseQuotas quotas)
    {
        var keys = new Keyspace(machine.Store) { Version = machine.VersionAt(index), NowMs = timeMs };
        var context = new ShardContext(keys, seed: 0, ShardStateMachine.ValueBytesMax)
        {
            IsTrial = true,
            Outboxes = machine.Outboxes,
            Level = request.Level,
            MemoryBytesMax = request.MemoryBytesMax,
            Reply = request.Reply,
        };
        keys.Budget.OnProgress = () =>
        {
            if (keys.Buffer.PendingBytes > BufferedBytesMax + request.Arguments.ByteCount)
                WorkBudget.Exceed();
        };
        keys.Database = request.Database;
        keys.Buffer.Begin();
        var check = QuotaCheck.Of(quotas, keys);
        check?.Begin(request);
        try
        {
            CommandExecutor.Execute(request.Spec, context, request.Arguments.List);
            return check?.End(request);
        }
        catch (BudgetExceededException)
        {
            var error = context.Refusal ?? check?.EndEarly(request);
            var isTransaction = request.Spec.Name == ExecCommand.Name;
            return isTransaction && error is not null ? RespErrorText.ExecAbortedBy(error) : error;
        }
        finally
        {
            request.Reply.Truncate(0);
            context.ReleaseBuffers();
        }
    }
}
