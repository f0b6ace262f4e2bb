using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Shards.Requests;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Commands about all keys: they cover the shards this node leads, one internal request each.</summary>
internal static class NodeWideCommands
{
    /// <summary>How long a client may take to ask all nodes. SCAN may show a key twice, and a second flush does no
    /// harm.</summary>
    public static readonly TimeSpan SweepTime = TimeSpan.FromSeconds(60);

    /// <summary>For KEYS, which is over soon, and should not show keys twice for long.</summary>
    private static readonly TimeSpan ShortSweepTime = TimeSpan.FromSeconds(2);

    /// <summary>These commands run alone on their connection, because a shard that is split or merged meanwhile makes
    /// them ask its successors later.</summary>
    public static void Run(ConnectionSession session, ClientRequest request)
    {
        if (request.Spec.Name == "swapdb")
        {
            Swap(session, request);
            return;
        }
        if (WholeShardCommands.CheckFlush(request.Spec, request.Arguments.List) is { } malformed)
        {
            request.Fail(malformed);
            return;
        }
        Action<ShardFanOut, RespWriter> merge = request.Spec.Name switch
        {
            "dbsize" => static (shards, reply) => reply.WriteInteger(shards.Sum()),
            "keys" => Concatenate,
            "randomkey" => PickOne,
            _ => static (_, reply) => reply.WriteOk(),
        };
        var ledWithin = request.Spec.IsWrite ? SweepTime : request.Spec.Name == "keys" ? ShortSweepTime : default;
        new ShardFanOut(session, request, request.Arguments, merge).Start(ShardFanOut.OwnShards(session, ledWithin));
        session.Hold();
    }

    /// <summary>Returns the error if the connection cannot run SWAPDB, which needs a transaction across all shards.
    /// </summary>
    public static string? RefuseSwap(ConnectionSession session) =>
        !session.IsStandalone ? "ERR SWAPDB is not allowed in cluster mode; use the standalone port"
        : session.Map.Shards.IsEmpty ? RespErrorText.SlotNotServed : null;

    private static void Swap(ConnectionSession session, ClientRequest request)
    {
        if (RefuseSwap(session) is { } refusal)
        {
            request.Fail(refusal);
            return;
        }
        request.IsWrite = true;
        session.Submit(request, ShardTarget.OfAllSlots(session.Map) with { MayCross = true, IsCross = true });
        session.Hold();
    }

    private static void Concatenate(ShardFanOut shards, RespWriter reply)
    {
        reply.WriteArrayHeader(checked((int)shards.Sum()));
        foreach (var part in shards.Parts)
        {
            var at = 0;
            FanOut.ReadNumber(part.Reply.Written, ref at);
            reply.WriteRaw(part.Reply.Written[at..]);
        }
    }

    private static void PickOne(ShardFanOut shards, RespWriter reply)
    {
        shards.Parts.RemoveAll(part => part.Reply.Written.StartsWith("$-1"u8));
        if (shards.Parts.Count == 0)
            reply.WriteNull();
        else
            reply.WriteRaw(shards.Parts[Random.Shared.Next(shards.Parts.Count)].Reply.Written);
    }
}
