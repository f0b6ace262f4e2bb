using ShardStore.Engine;
using ShardStore.Node.Interfaces.Server.FanOuts;
using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;
using static ShardStore.Node.Interfaces.Server.Commands.ServerCommand;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>CLUSTER. Everything is told from the replicated map, so that nodes that have the same map tell the same.
/// </summary>
internal static class ClusterCommands
{
    private const CommandFlags Flags = CommandFlags.Loading | CommandFlags.Stale;

    public static CommandSpec[] All =>
    [
        new("cluster", -2, Flags, "Report the state of the cluster")
        {
            Subcommands =
            [
                Row("cluster|slots", 2, Flags, static (session, request) =>
                    Tell(request, () => ClusterReplies.WriteSlots(ViewOf(session), request.Reply))),
                Row("cluster|shards", 2, Flags, static (session, request) =>
                    Tell(request, () => ClusterReplies.WriteShards(ViewOf(session), request.Reply))),
                Row("cluster|nodes", 2, Flags, static (session, request) =>
                    Tell(request, () => request.Reply.WriteVerbatim(ClusterText.Nodes(ViewOf(session))))),
                Row("cluster|info", 2, Flags, static (session, request) =>
                    Tell(request, () => request.Reply.WriteVerbatim(
                        ClusterText.Info(session.Server.Cluster, session.Server.IsSuspended)))),
                Row("cluster|myid", 2, Flags, MyId),
                // In CLUSTER NODES each node is a master, and so forms a shard in the sense of Redis.
                Row("cluster|myshardid", 2, Flags, MyId),
                Row("cluster|keyslot", 3, Flags, KeySlot),
                KeysInSlotRow("cluster|countkeysinslot", 3, listsKeys: false),
                KeysInSlotRow("cluster|getkeysinslot", 4, listsKeys: true),
                Row("cluster|slot-stats", -4, Flags | CommandFlags.NoMulti, SlotStatsCommand.Run),
                Row("cluster|replicas", 3, Flags, Replicas) with { Categories = Administration },
                Row("cluster|slaves", 3, Flags, Replicas) with { Categories = Administration },
                Row("cluster|links", 2, Flags, static (_, request) =>
                    Tell(request, () => request.Reply.WriteArrayHeader(0))),
                Unsupported("cluster|reset", -2, Flags,
                    "ERR CLUSTER RESET is not supported; use 'shardstore ctl remove' to remove a node") with
                    { Categories = Administration },
                CommandSpec.Help("cluster"),
            ],
        },
    ];

    /// <summary>The reply comes from a shard later, and EXEC cannot wait for it.</summary>
    private static CommandSpec KeysInSlotRow(string name, int arity, bool listsKeys) =>
        Row(name, arity, Flags | CommandFlags.NoMulti, (session, request) => KeysInSlot(session, request, listsKeys));

    /// <summary>With the ports that serve clients who came as this one did.</summary>
    private static IClusterView ViewOf(ConnectionSession session) =>
        session.IsSecure ? new SecureClusterView(session.Server.Cluster) : session.Server.Cluster;

    private static void Tell(ClientRequest request, Action write)
    {
        write();
        request.Complete();
    }

    private static void MyId(ConnectionSession session, ClientRequest request)
    {
        var cluster = session.Server.Cluster;
        request.Reply.WriteBulk(cluster.Map.Node(cluster.SelfNode)?.HexId ?? session.Server.RunId);
        request.Complete();
    }

    /// <summary>Those that follow a node in some shard; the lines are those of CLUSTER NODES.</summary>
    private static void Replicas(ConnectionSession session, ClientRequest request)
    {
        var cluster = ViewOf(session);
        var id = RespErrorText.Show(request.Arguments[2]);
        if (cluster.Map.Nodes.FirstOrDefault(node => node.HexId == id) is not { } leader)
        {
            request.Fail($"ERR Unknown node {id}");
            return;
        }
        var followers = FollowerNodes.Of(cluster, leader.Number);
        request.Reply.WriteArrayHeader(followers.Length);
        foreach (var node in followers)
            request.Reply.WriteBulk(ClusterText.Replica(cluster.Map, node, leader));
        request.Complete();
    }

    private static void KeySlot(ConnectionSession session, ClientRequest request)
    {
        request.Reply.WriteInteger(HashSlot.Of(request.Arguments[2]));
        request.Complete();
    }

    /// <summary>Like Redis, tells of the keys on this node only: none when another node leads the slot.</summary>
    private static void KeysInSlot(ConnectionSession session, ClientRequest request, bool listsKeys)
    {
        var arguments = request.Arguments;
        long countMax = 0;
        if (!Token.TryInteger(arguments[2], out var slot)
            || (listsKeys && !Token.TryInteger(arguments[3], out countMax)))
        {
            request.Fail(RespErrorText.NotAnInteger);
            return;
        }
        if (slot is < 0 or >= ShardMap.SlotCount || countMax < 0)
        {
            request.Fail(listsKeys ? "ERR Invalid slot or number of keys" : "ERR Invalid slot");
            return;
        }
        var shard = session.Map.ShardOfSlot((int)slot);
        if (shard == null || !ShardFanOut.OwnShards(session).Contains(shard.Range))
        {
            Tell(request, () => WriteKeys(request.Reply, "*0\r\n"u8, listsKeys));
            return;
        }
        var command = new RespArguments();
        command.Add("shardstore.slotkeys"u8);
        command.Add(slot);
        command.Add(listsKeys ? countMax : long.MaxValue);
        new ShardFanOut(session, request, command, Merge) { Slot = (int)slot }.Start(shard.Range);

        void Merge(FanOut shards, RespWriter reply) =>
            WriteKeys(reply, shards.Parts is [var part] ? part.Reply.Written : "*0\r\n"u8, listsKeys);
    }

    private static void WriteKeys(RespWriter reply, ReadOnlySpan<byte> keys, bool listsKeys)
    {
        var at = 0;
        if (listsKeys)
            reply.WriteRaw(keys);
        else
            reply.WriteInteger(FanOut.ReadNumber(keys, ref at));
    }
}
