using System.Buffers;
using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Sends an internal read to the shard that holds a slot, for the commands that walk through the slots.
/// </summary>
internal static class SlotQuery
{
    /// <summary>Completes the request after <paramref name="onReply"/>, or with the shard's error. The callback gets
    /// the shard that has answered, which differs from the map after a split or merge, and its replies, which are
    /// valid only during the call.</summary>
    public static void Send(ConnectionSession session, ClientRequest request, RespArguments command, int slot,
        Action<ShardRange, List<RespReply>> onReply)
    {
        if (session.Map.ShardOfSlot(slot) is not { Range: var shard })
        {
            request.Fail(RespErrorText.SlotNotServed);
            return;
        }
        new ShardFanOut(session, request, command, Merge) { Slot = slot }.Start(shard);

        void Merge(ShardFanOut shards, RespWriter reply)
        {
            if (shards.Parts is [var part])
                onReply(shards.RangeOf(part), Parse(part.Reply.WrittenMemory));
            else
                reply.WriteError("TRYAGAIN the shard has moved to another node");
        }
    }

    private static List<RespReply> Parse(ReadOnlyMemory<byte> written)
    {
        var (bytes, replies) = (new ReadOnlySequence<byte>(written), new List<RespReply>());
        while (new RespReplyReader().TryRead(ref bytes, out var reply))
            replies.Add(reply);
        return replies;
    }
}
