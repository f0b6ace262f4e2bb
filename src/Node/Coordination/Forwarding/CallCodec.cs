using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Node.Coordination.Forwarding;

/// <summary>Encodes calls, each of which holds the requests that one client connection sends to one node at a time.
/// <code>message: senderLoop (callId count request*)*, or receiverLoop (callId count reply*)*
/// request: flags shard slot+1 [writer] [database] [lane round ordinal after [group]] arguments [scripts]
/// reply: [Version version] [Charged units] [HandsOver] outcome found missed bytes</code>
/// The bytes of a request that was not executed are empty, or an error line that may end in the leader's address.
/// </summary>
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
        Database = 64,
        Writer = 128,
        ForFollower = 256,
        Group = 512,
        WantsVersion = 1024,
    }

    /// <summary>The values are sent to other nodes.</summary>
    internal enum Outcome : byte
    {
        NotExecuted = 0,
        Answered = 1,
        Unknown = 2,

        /// <summary>The client gets the reply after <see cref="MessageTopic.RepliesReleased"/>.</summary>
        Held = 3,

        /// <summary>Precedes the outcome of a request with <see cref="ScriptCall.MayHandOver"/>.</summary>
        HandsOver = 4,

        /// <summary>Is followed by <see cref="Invocation.CausedUnits"/>, and then by the actual outcome.</summary>
        Charged = 5,

        /// <summary>Is followed by <see cref="Invocation.ChangedVersion"/>, and then by the actual outcome.</summary>
        Version = 6,
    }

    public static void WriteRequest(FrameBuffer message, ClientRequest request, ArgumentList scripts)
    {
        message.WriteNumber((int)((request.IsWrite ? RequestFlags.Write : 0)
            | (request.Reply.Protocol >= 3 ? RequestFlags.Resp3 : 0) | (scripts.Count > 0 ? RequestFlags.Scripts : 0)
            | (request.Options.WatchesKeys ? RequestFlags.WatchesKeys : 0)
            | (request.Options.IsNoTouch ? RequestFlags.NoTouch : 0)
            | (request.Database != 0 ? RequestFlags.Database : 0)
            | (request.Forwarding.MayHaveRun ? RequestFlags.MayHaveRun : 0)
            | (request.Forwarding.IsForFollower ? RequestFlags.ForFollower : 0)
            | (request.Ticket.Group != 0 ? RequestFlags.Group : 0)
            | (request.WantsVersion ? RequestFlags.WantsVersion : 0)
            | (request.Writer != 0 ? RequestFlags.Writer : 0)));
        message.WriteNumber(request.ShardId);
        message.WriteNumber(request.Slot + 1);
        if (request.Writer != 0)
            message.WriteNumber(request.Writer);
        if (request.Database != 0)
            message.WriteNumber(request.Database);
        if (request is { IsWrite: true, Ticket: var ticket })
        {
            message.WriteNumber((long)ticket.Lane);
            message.WriteNumber(ticket.Round);
            message.WriteNumber(ticket.Ordinal);
            message.WriteNumber(ticket.After);
            if (ticket.Group != 0)
                message.WriteNumber(ticket.Group);
        }
        message.WriteList(request.Arguments.List);
        if (scripts.Count > 0)
            message.WriteList(scripts);
    }

    public static void ReadRequest(ref MessageReader message, ClientRequest request, RespArguments scripts)
    {
        var flags = (RequestFlags)message.ReadInt();
        request.Prepare(flags.HasFlag(RequestFlags.Resp3) ? 3 : 2);
        (request.IsWrite, request.Forwarding.IsFromPeer) = (flags.HasFlag(RequestFlags.Write), true);
        request.Options.WatchesKeys = flags.HasFlag(RequestFlags.WatchesKeys);
        request.Options.IsNoTouch = flags.HasFlag(RequestFlags.NoTouch);
        request.Forwarding.MayHaveRun = flags.HasFlag(RequestFlags.MayHaveRun);
        request.Forwarding.IsForFollower = flags.HasFlag(RequestFlags.ForFollower);
        request.WantsVersion = flags.HasFlag(RequestFlags.WantsVersion);
        request.ShardId = message.ReadInt(ShardMap.ShardIdMax);
        request.Slot = message.ReadInt(ShardMap.SlotCount) - 1;
        request.Writer = flags.HasFlag(RequestFlags.Writer) ? message.ReadNumber() : 0;
        request.Database = flags.HasFlag(RequestFlags.Database) ? message.ReadInt(Databases.CountMax - 1) : 0;
        if (request.IsWrite)
        {
            request.Ticket = new WriteTicket(
                (ulong)message.ReadNumber(), message.ReadNumber(), message.ReadInt(), message.ReadInt())
            {
                Group = flags.HasFlag(RequestFlags.Group) ? message.ReadInt() : 0,
            };
        }
        message.ReadList(request.Arguments);
        scripts.Clear();
        if (flags.HasFlag(RequestFlags.Scripts))
            message.ReadList(scripts);
        if (!TryResolve(request))
            throw new PeerProtocolException("a forwarded request is not a command for a shard");
    }

    public static bool TryResolve(ClientRequest request)
    {
        var spec = request.Arguments.Count == 0 ? null : ShardCommands.Table.Resolve(request.Arguments.List);
        request.Spec = request.Connection.Called = spec ?? CommandSpec.None;
        return spec is { RunsOnShard: true } && spec.TakesCount(request.Arguments.Count);
    }

    public static void WriteReply(FrameBuffer message, ClientRequest request, bool isHeld = false)
    {
        request.WriteOutcome();
        if (request.ChangedVersion != Invocation.UnknownVersion)
        {
            message.WriteNumber((int)Outcome.Version);
            message.WriteNumber((long)request.ChangedVersion);
        }
        if (request.CausedUnits > 0)
        {
            message.WriteNumber((int)Outcome.Charged);
            message.WriteNumber(request.CausedUnits);
        }
        if (request.Script is { MayHandOver: true })
            message.WriteNumber((int)Outcome.HandsOver);
        message.WriteNumber((int)(isHeld ? Outcome.Held : request.Outcome.IsFinal ? Outcome.Answered
            : request.Outcome == RequestOutcome.Unknown ? Outcome.Unknown : Outcome.NotExecuted));
        message.WriteNumber(request.KeysFound);
        message.WriteNumber(request.KeysMissed);
        message.WriteBytes(request.Reply.Written);
    }

    /// <summary>The request's outcome is unknown until then. The reply is skipped if there is no request. Returns
    /// whether it is held.</summary>
    public static bool ReadReply(ref MessageReader message, ClientRequest? request, ShardMap map)
    {
        var outcome = (Outcome)message.ReadInt((int)Outcome.Version);
        if (outcome == Outcome.Version)
        {
            (var version, outcome) = (message.ReadNumber(), (Outcome)message.ReadInt((int)Outcome.Charged));
            request?.ChangedVersion = (ulong)version;
        }
        if (outcome == Outcome.Charged)
        {
            (var units, outcome) = (message.ReadInt(), (Outcome)message.ReadInt((int)Outcome.HandsOver));
            request?.CausedUnits = units;
        }
        if (outcome == Outcome.HandsOver)
        {
            request?.Script?.Programs.ForEach(static each => each.Program?.MayHandOver = true);
            outcome = (Outcome)message.ReadInt((int)Outcome.Held);
        }
        var (found, missed) = (message.ReadInt(), message.ReadInt());
        var reply = message.ReadBytes();
        if (request is null || outcome == Outcome.Unknown)
            return false;
        if (outcome == Outcome.NotExecuted)
        {
            request.Outcome = reply.IsEmpty ? RequestOutcome.Skipped : ReadRedirect(reply, request.Slot, map);
            return false;
        }
        (request.Outcome, request.KeysFound, request.KeysMissed) = (RequestOutcome.Answered, found, missed);
        request.Reply.MayOverdraw = request.IsWrite;
        request.Reply.WriteRaw(reply);
        return outcome == Outcome.Held;
    }

    private static RequestOutcome ReadRedirect(ReadOnlySpan<byte> line, int slot, ShardMap map)
    {
        var address = Encoding.UTF8.GetString(line[(line.LastIndexOf((byte)' ') + 1)..]).TrimEnd();
        return map.Nodes.FirstOrDefault(node => address == $"{node.Host}:{node.Port}") is { } leader
            ? new RequestOutcome.NotLeader(slot, leader)
            : RequestOutcome.Unavailable;
    }
}
