using System.Buffers;
using System.Text;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Node.Server.Blocking;

/// <summary>Builds the commands that a <see cref="BlockedCall"/> sends instead of the client's own.</summary>
internal static class AttemptArguments
{
    /// <summary>Turns SHARDSTORE.ONCE into its variant that does not record an empty result.</summary>
    public static void WriteOpenAttempt(ArgumentList once, RespArguments into)
    {
        into.Add(Encoding.ASCII.GetBytes(OnceCommand.AttemptName));
        into.AddAll(once.Slice(1));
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

    public static RespArguments WithLastIds(ArgumentList call, WaitPlan plan, RespWriter lastIds)
    {
        var resolved = new RespArguments();
        resolved.AddAll(call.Slice(0, plan.FirstKey + plan.KeyCount));
        foreach (var id in Flatten(lastIds))
            resolved.Add(Token.Is(call[resolved.Count], "$"u8) ? id.Span : call[resolved.Count]);
        return resolved;
    }

    /// <summary>Every pop replies with its key and then its elements, or its members and their scores. In reverse,
    /// these are the arguments of a push that restores the order, or of ZADD.</summary>
    public static void WriteUndo(WaitPlan plan, RespWriter popped, RespArguments into)
    {
        var words = Flatten(popped);
        into.Add(Encoding.ASCII.GetBytes(plan.Undo!));
        into.Add(words[0].Span);
        if (plan.Type == KeyType.SortedSet)
            into.Add("NX"u8);
        for (var i = words.Length - 1; i > 0; i--)
            into.Add(words[i].Span);
    }

    private static ReadOnlyMemory<byte>[] Flatten(RespWriter written)
    {
        var bytes = new ReadOnlySequence<byte>(written.WrittenMemory);
        new RespReplyReader().TryRead(ref bytes, out var whole);
        return [.. Leaves(whole)];

        static IEnumerable<ReadOnlyMemory<byte>> Leaves(RespReply reply) =>
            reply.Items.IsEmpty ? [reply.Bytes] : reply.Items.ToArray().SelectMany(Leaves);
    }
}
