using ShardStore.Engine;
using ShardStore.Node.Replication;
using ShardStore.Node.Requests;
using ShardStore.Node.Routing;
using ShardStore.Node.Transport;
using ShardStore.Resp;

namespace ShardStore.Node.Forwarding;

/// <summary>What became of one attempt of a forwarded request. The values are sent to other nodes.</summary>
internal enum Outcome : byte
{
    /// <summary>The attempt had no effect. The reply may be a redirect.</summary>
    NotExecuted = 0,
    Answered = 1,
    Unknown = 2,
}

/// <summary>Encodes calls, each of which holds the requests that one client connection sends to one node at a time.
/// <code>message: senderLoop (callId count request*)*, or receiverLoop (callId count reply*)*
/// request: flags shard slot+1 [lane round ordinal after] arguments [scripts]
/// reply: outcome found missed bytes</code></summary>
internal static class CallCodec
{
    [Flags]
    private enum RequestFlags
    {
        None = 0,
        Write = 1,
        Resp3 = 2,
        Scripts = 4,
        WatchesKeys = 8,
        NoTouch = 16,
        MayHaveRun = 32,
    }

    public static void WriteRequest(FrameBuffer message, ClientRequest request, ArgumentList scripts)
    {
        message.WriteNumber((int)((request.IsWrite ? RequestFlags.Write : 0)
            | (request.Reply.Protocol >= 3 ? RequestFlags.Resp3 : 0) | (scripts.Count > 0 ? RequestFlags.Scripts : 0)
            | (request.WatchesKeys ? RequestFlags.WatchesKeys : 0) | (request.IsNoTouch ? RequestFlags.NoTouch : 0)
            | (request.MayHaveRun ? RequestFlags.MayHaveRun : 0)));
        message.WriteNumber(request.ShardId);
        message.WriteNumber(request.Slot + 1);
        if (request is { IsWrite: true, Ticket: var ticket })
        {
            message.WriteNumber((long)ticket.Lane);
            message.WriteNumber(ticket.Round);
            message.WriteNumber(ticket.Ordinal);
            message.WriteNumber(ticket.After);
        }
        message.WriteList(request.Arguments.List);
        if (scripts.Count > 0)
            message.WriteList(scripts);
    }

    public static void ReadRequest(ref MessageReader message, ClientRequest request, RespArguments scripts)
    {
        var flags = (RequestFlags)message.ReadInt();
        request.Prepare(flags.HasFlag(RequestFlags.Resp3) ? 3 : 2);
        request.IsWrite = flags.HasFlag(RequestFlags.Write);
        request.WatchesKeys = flags.HasFlag(RequestFlags.WatchesKeys);
        request.IsNoTouch = flags.HasFlag(RequestFlags.NoTouch);
        request.MayHaveRun = flags.HasFlag(RequestFlags.MayHaveRun);
        request.ShardId = message.ReadInt(ShardMap.ShardIdMax);
        request.Slot = message.ReadInt(ShardMap.SlotCount) - 1;
        if (request.IsWrite)
        {
            request.Ticket = new WriteTicket(
                (ulong)message.ReadNumber(), message.ReadNumber(), message.ReadInt(), message.ReadInt());
        }
        message.ReadList(request.Arguments);
        scripts.Clear();
        if (flags.HasFlag(RequestFlags.Scripts))
            message.ReadList(scripts);
        var spec = request.Arguments.Count == 0 ? null : ShardCommands.Table.Resolve(request.Arguments.List);
        request.Spec = request.Called = spec is { RunsOnShard: true } && spec.TakesCount(request.Arguments.Count)
            ? spec
            : throw new PeerProtocolException("a forwarded request is not a command for a shard");
    }

    public static void WriteReply(FrameBuffer message, ClientRequest request)
    {
        message.WriteNumber((int)OutcomeOf(request));
        message.WriteNumber(request.KeysFound);
        message.WriteNumber(request.KeysMissed);
        message.WriteBytes(request.Reply.Written);
    }

    /// <summary>Skips the reply if there is no request for it.</summary>
    public static Outcome ReadReply(ref MessageReader message, ClientRequest? request)
    {
        var (outcome, found, missed) = (message.ReadInt((int)Outcome.Unknown), message.ReadInt(), message.ReadInt());
        var reply = message.ReadBytes();
        if (request is not null)
        {
            (request.KeysFound, request.KeysMissed) = (found, missed);
            request.Reply.MayOverdraw = request.IsWrite;
            request.Reply.WriteRaw(reply);
        }
        return (Outcome)outcome;
    }

    /// <summary>CROSSSLOT means that the sender has not yet heard of a split.</summary>
    private static Outcome OutcomeOf(ClientRequest request)
    {
        var reply = request.Reply.Written;
        if (!request.WasRejected)
            return reply.IsEmpty ? Outcome.NotExecuted : Outcome.Answered;
        if (reply.StartsWith("-SHARDSTORE.UNKNOWN "u8))
            return Outcome.Unknown;
        return reply.StartsWith("-MOVED "u8) || reply.StartsWith("-CLUSTERDOWN "u8) || reply.StartsWith("-CROSSSLOT "u8)
            || reply.StartsWith("-SHARDSTORE.OVERLOADED "u8) || !ReplacedShards.SuccessorsIn(reply).IsEmpty
            ? Outcome.NotExecuted : Outcome.Answered;
    }
}
