using System.Buffers;
using System.Text;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Blocking;

/// <summary>Builds the commands that a <see cref="BlockedCall"/> sends instead of the client's own.</summary>
internal static class AttemptArguments
{
    /// <summary>Turns SHARDSTORE.ONCE into its variant that does not record an empty result.</summary>
    public static void WriteOpenAttempt(ArgumentList once, RespArguments into)
    {
        into.Add(Encoding.ASCII.GetBytes(OnceCommand.AttemptName));
        into.AddAll(once.Slice(1));
    }

    public static void WriteDelivery(long id, ArgumentList pop, RespArguments into)
    {
        into.Add(Deliveries.DeliverName);
        into.Add(id);
        into.AddAll(pop);
    }

    /// <summary>In XREAD, $ means the last ID at the start of the call, so it must be looked up before the attempts.
    /// Returns false if the call has no $.</summary>
    public static bool TryWriteLastIdsQuery(ArgumentList call, WaitPlan plan, RespArguments into)
    {
        if (!plan.IsBroadcast || Token.IndexOf(call, plan.FirstKey + plan.KeyCount, "$"u8) < 0)
            return false;
        into.Add(Encoding.ASCII.GetBytes(StreamReadCommands.LastIdsName));
        into.AddAll(call.Slice(plan.FirstKey, plan.KeyCount));
        return true;
    }

    /// <summary>Inserts the option before the word STREAMS, which precedes the keys and their IDs.</summary>
    public static RespArguments AsGroupRetry(ArgumentList call, WaitPlan plan)
    {
        var (retry, streamsAt) = (new RespArguments(), call.Count - (2 * plan.KeyCount) - 1);
        retry.AddAll(call.Slice(0, streamsAt));
        retry.Add(StreamReadCommands.RetryOption);
        retry.AddAll(call.Slice(streamsAt));
        return retry;
    }

    public static RespArguments WithLastIds(ArgumentList call, WaitPlan plan, RespWriter lastIds)
    {
        var resolved = new RespArguments();
        resolved.AddAll(call.Slice(0, plan.FirstKey + plan.KeyCount));
        var bytes = new ReadOnlySequence<byte>(lastIds.WrittenMemory);
        new RespReplyReader().TryRead(ref bytes, out var ids);
        foreach (var id in ids.Items.Span)
            resolved.Add(Token.Is(call[resolved.Count], "$"u8) ? id.Bytes.Span : call[resolved.Count]);
        return resolved;
    }
}
