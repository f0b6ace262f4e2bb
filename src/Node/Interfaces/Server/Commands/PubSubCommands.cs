using System.Text;
using ShardStore.Engine;
using ShardStore.Node.Shards.Channels;
using ShardStore.Node.Shards.Replication;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>Publish and subscribe. A message reaches the subscribers of all nodes; one of a sharded channel those of
/// the nodes that have a copy of its shard, where alone they may listen. Names are kept as Latin-1 text.</summary>
internal static class PubSubCommands
{
    private const CommandFlags Flags = CommandFlags.PubSub | CommandFlags.Loading | CommandFlags.Stale;
    private const CommandFlags ListenFlags = Flags | CommandFlags.NoScript | CommandFlags.NoMulti;

    /// <summary>Each receiver shortens the publisher's turn, so that subscribers can send before much is queued.
    /// </summary>
    private const int ReceiverWorkBytes = 4;

    public static CommandSpec[] All =>
    [
        Row("subscribe", -2, ListenFlags, Subscribe(SubscriptionKind.Channel), "Subscribe to channels"),
        Row("psubscribe", -2, ListenFlags, Subscribe(SubscriptionKind.Pattern), "Subscribe to channel patterns"),
        Row("ssubscribe", -2, ListenFlags, Subscribe(SubscriptionKind.Sharded), "Subscribe to sharded channels") with
        { Keys = [KeySpec.KeysFrom(1, KeyPermissions.Any)] },
        Row("unsubscribe", -1, ListenFlags, Unsubscribe(SubscriptionKind.Channel), "Unsubscribe from channels"),
        Row("punsubscribe", -1, ListenFlags, Unsubscribe(SubscriptionKind.Pattern), "Unsubscribe from patterns"),
        Row("sunsubscribe", -1, ListenFlags, Unsubscribe(SubscriptionKind.Sharded),
            "Unsubscribe from sharded channels") with
        { Keys = [KeySpec.KeysFrom(1, KeyPermissions.Any)] },
        Row("publish", 3, Flags | CommandFlags.Fast, Publish, "Publish a message to a channel"),
        Row("spublish", 3, Flags | CommandFlags.Fast, Publish, "Publish a message to a sharded channel") with
        { Keys = [KeySpec.Key(1, KeyPermissions.Any)] },
    ];

    /// <summary>All that a connection of RESP2 may call while it listens: replies and messages look alike there.
    /// </summary>
    public static bool MayCallWhileListening(CommandSpec spec) =>
        (spec.Has(CommandFlags.PubSub) && spec.Has(CommandFlags.NoScript)) || spec.Name is "ping" or "quit" or "reset";

    /// <summary>Returns the number of receivers. The cluster port counts only those on this node.</summary>
    public static int Send(ConnectionSession session, ArgumentList arguments)
    {
        var channel = arguments[1];
        var message = arguments[2];
        var kind = KindOf(arguments);
        var cluster = session.Server.Cluster;
        if (session.Server.Options.Relay is { } relay && cluster.Map.Nodes.Length > 1)
        {
            var nodes = kind == ChannelKind.Plain ? cluster.Map.Nodes.Select(node => node.Number)
                : cluster.Map.ShardOfSlot(HashSlot.Of(channel))?.Replicas.Select(replica => replica.Node) ?? [];
            if (kind == ChannelKind.Sharded)
                nodes = nodes.Union(session.Server.Live.Events.SubscribedNodes);
            if (!relay.Publish(nodes.Where(node => node != cluster.SelfNode), kind, channel, message))
                session.PauseFor(relay);
        }
        return session.Server.Channels.Publish(kind, channel, message)
            + (session.RemoteSubscribers?.Reach(kind, channel) ?? 0);
    }

    /// <summary>Null when the message may be sent here; else the error to answer.</summary>
    public static RequestOutcome? WhyNotSent(ConnectionSession session, CommandSpec spec, ArgumentList arguments)
    {
        var bytes = arguments[1].Length + arguments[2].Length;
        if (bytes > PublishedCodec.WholeBytesMax && WhyTooLarge(session.Server, bytes) is { } error)
            return error;
        return KindOf(arguments) == ChannelKind.Plain ? null : WhyNotHere(session, spec, arguments);
    }

    /// <summary>On the connection's loop, each second: ends subscriptions to shards that have left this node, as when
    /// slots move in Redis. What the client is to be told, which then finds their new place.</summary>
    public static byte[] LeaveLostShards(ConnectionSession session)
    {
        var subscriptions = session.Listen();
        var map = session.Server.Cluster.Map;
        if (session.IsStandalone || subscriptions.CountOf(SubscriptionKind.Sharded) == 0
            || subscriptions.CheckedBy == map)
            return [];
        subscriptions.CheckedBy = map;
        var notice = new RespWriter { Protocol = session.Protocol };
        foreach (var name in subscriptions.Names(SubscriptionKind.Sharded))
        {
            if (HasCopy(session.Server.Cluster, HashSlot.Of(Encoding.Latin1.GetBytes(name))))
                continue;
            subscriptions.Remove(SubscriptionKind.Sharded, name);
            Acknowledge(notice, "sunsubscribe", name, subscriptions.CountOf(SubscriptionKind.Sharded));
        }
        return notice.Written.ToArray();
    }

    private static string? WhyTooLarge(ServerState server, int bytes)
    {
        if (bytes > ReplicaHostOptions.CommandBytesMax)
            return $"ERR channel and message have {bytes} bytes; the limit is {ReplicaHostOptions.CommandBytesMax}";
        if (server.Options.Relay is not { } relay || server.Cluster.Map.Nodes.Length <= 1)
            return null;
        return relay.HasRoomFor(bytes) ? null
            : "SHARDSTORE.OVERLOADED other nodes are still receiving the large messages before this one; retry later";
    }

    private static ChannelKind KindOf(ArgumentList arguments) =>
        (arguments[0][0] | 0x20) == 's' ? ChannelKind.Sharded : ChannelKind.Plain;

    private static ConnectionHandler Subscribe(SubscriptionKind kind) => (session, request) =>
    {
        var arguments = request.Arguments.List;
        var subscriptions = session.Listen();
        var error = kind == SubscriptionKind.Sharded ? WhyNotHere(session, request.Spec, arguments) : null;
        error ??= WhyNotKept(session, kind, arguments);
        if (error is not null)
        {
            request.Fail(error);
            return;
        }
        for (var i = 1; i < arguments.Count; i++)
        {
            var name = Encoding.Latin1.GetString(arguments[i]);
            subscriptions.Add(kind, name);
            Acknowledge(request.Reply, request.Spec.Name, name, Told(subscriptions, kind));
        }
        // A revocation since this command was authorized has not seen the new subscriptions.
        if (session.Account is { } account && !account.Rights.Check(request.Spec, arguments).IsNone)
            session.Kill();
        request.Complete();
    };

    private static string? WhyNotKept(ConnectionSession session, SubscriptionKind kind, ArgumentList arguments)
    {
        var subscriptions = session.Listen();
        var (count, countMax, bytes) = (subscriptions.Count, session.Server.Options.Limits.SubscriptionsMax, 0L);
        for (var i = 1; i < arguments.Count; i++)
        {
            if (arguments[i].Length > ShardTarget.KeyBytesMax)
                return $"ERR channel name is too long; the limit is {ShardTarget.KeyBytesMax} bytes";
            if (subscriptions.Contains(kind, Encoding.Latin1.GetString(arguments[i])))
                continue;
            if (++count > countMax)
                return $"ERR a client can subscribe to at most {countMax} channels and patterns";
            bytes += Subscriptions.MemoryBytesOf(kind, arguments[i].Length);
        }
        return session.TryKeep(bytes) ? null : session.Server.Memory.StateRefusal;
    }

    private static ConnectionHandler Unsubscribe(SubscriptionKind kind) => (session, request) =>
    {
        var subscriptions = session.Listen();
        var named = new List<string?>();
        for (var i = 1; i < request.Arguments.Count; i++)
            named.Add(Encoding.Latin1.GetString(request.Arguments[i]));
        if (named.Count == 0)
            named.AddRange(subscriptions.Names(kind));
        if (named.Count == 0)
            named.Add(null);
        foreach (var name in named)
        {
            subscriptions.Remove(kind, name ?? "");
            Acknowledge(request.Reply, request.Spec.Name, name, Told(subscriptions, kind));
        }
        request.Complete();
    };

    /// <summary>Within a transaction: the reply at once, the message when the rest is done.</summary>
    public static void PublishAfter(
        ConnectionSession session, QueuedCommand command, ClientRequest exec, RespWriter reply)
    {
        if (PreparePublish(session, command, reply, out var send) is { } refusal)
            reply.WriteError(refusal.ErrorText(isSecure: session.IsSecure));
        else
            (exec.Connection.Afterwards ??= []).Add(send);
    }

    /// <summary>Writes the reply on any thread, or returns why the message must not be sent.</summary>
    public static RequestOutcome? PreparePublish(
        ConnectionSession session, QueuedCommand command, RespWriter reply, out Action send)
    {
        var arguments = command.Arguments;
        send = () => Send(session, arguments.List);
        var refusal = WhyNotSent(session, command.Spec, arguments.List);
        var elsewhere = session.RemoteSubscribers?.Reach(KindOf(arguments.List), arguments[1]) ?? 0;
        if (refusal is null)
            reply.WriteInteger(session.Server.Channels.Reach(KindOf(arguments.List), arguments[1]) + elsewhere);
        return refusal;
    }

    private static void Publish(ConnectionSession session, ClientRequest request)
    {
        if (WhyNotSent(session, request.Spec, request.Arguments.List) is { } error)
        {
            request.Fail(error);
            return;
        }
        var receivers = Send(session, request.Arguments.List);
        session.CountWork((long)ReceiverWorkBytes * receivers);
        request.Reply.WriteInteger(receivers);
        request.Complete();
    }

    /// <summary>Sharded channels belong to slots as keys do; a node with any copy of the shard will do.</summary>
    private static RequestOutcome? WhyNotHere(ConnectionSession session, CommandSpec spec, ArgumentList arguments)
    {
        if (session.IsStandalone)
            return null;
        var error = ShardTarget.Find(session.Server.Cluster.Map, spec, arguments, out var target);
        if (error is not null || HasCopy(session.Server.Cluster, target.Slot))
            return error;
        return CommandDispatcher.MovedElsewhere(session, target) ?? RespErrorText.SlotNotServed;
    }

    private static bool HasCopy(IClusterView cluster, int slot)
    {
        foreach (var replica in cluster.Map.ShardOfSlot(slot)?.Replicas ?? [])
        {
            if (replica.Node == cluster.SelfNode)
                return true;
        }
        return false;
    }

    private static int Told(Subscriptions subscriptions, SubscriptionKind kind) => kind == SubscriptionKind.Sharded
        ? subscriptions.CountOf(kind)
        : subscriptions.Count - subscriptions.CountOf(SubscriptionKind.Sharded);

    private static void Acknowledge(RespWriter reply, string command, string? channel, int count)
    {
        reply.WritePushHeader(3);
        reply.WriteBulk(command);
        if (channel is null)
            reply.WriteNull();
        else
            reply.WriteBulk(Encoding.Latin1.GetBytes(channel));
        reply.WriteInteger(count);
    }
}
