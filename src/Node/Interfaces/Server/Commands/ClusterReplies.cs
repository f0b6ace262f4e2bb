using System.Globalization;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Routing;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>CLUSTER SLOTS and SHARDS: one element a shard, its leader first. Stock clients take a node as master or as
/// replica, whichever they meet first, and redis-py asks only masters for all keys. Here a node leads some shards and
/// follows others, so a follower is told of only when it leads nothing, or while reads are being shifted to it. Then
/// nodes carry the share of reads they should get, in percent; stock clients skip what they do not know. For the same
/// reason, a leader in a zone lists the ids of its followers, so that the .NET client can find one in its own zone.
/// </summary>
internal static class ClusterReplies
{
    private const string ReadWeight = "shardstore-read-weight";
    private const string Followers = "shardstore-followers";
    private const string Zone = "availability-zone";

    public static void WriteSlots(IClusterView cluster, RespWriter reply)
    {
        var map = cluster.Map;
        reply.WriteArrayHeader(map.Shards.Length);
        var owners = ShardAvailability.OwnersOf(cluster);
        var reachable = map.Nodes.Where(node => HasZone(node) && cluster.IsReachable(node.Number))
            .ToDictionary(node => node.Number, node => node.HexId);
        // Last those with a follower that leads elsewhere: it must have been met as a master by then.
        foreach (var shard in map.Shards.OrderBy(shard => ShiftsReads(cluster, shard)))
        {
            var replicas = InOrder(cluster, shard, owners);
            var shiftsReads = ShiftsReads(cluster, shard);
            reply.WriteArrayHeader(2 + replicas.Count);
            reply.WriteInteger(shard.FirstSlot);
            reply.WriteInteger(shard.LastSlot);
            foreach (var (node, replica) in replicas)
            {
                reply.WriteArrayHeader(4);
                reply.WriteBulk(node.Host);
                reply.WriteInteger(node.Port);
                reply.WriteBulk(node.HexId);
                var followers = node == replicas[0].Node ? FollowersOf(shard, node, reachable) : "";
                reply.WriteMapHeader((shiftsReads ? 1 : 0) + (HasZone(node) ? 1 : 0) + (followers.Length > 0 ? 1 : 0));
                if (shiftsReads)
                    WriteWeight(reply, replica);
                if (HasZone(node))
                    WritePair(reply, Zone, node.Zone);
                if (followers.Length > 0)
                    WritePair(reply, Followers, followers);
            }
        }
    }

    public static void WriteShards(IClusterView cluster, RespWriter reply)
    {
        var map = cluster.Map;
        reply.WriteArrayHeader(map.Shards.Length);
        var owners = ShardAvailability.OwnersOf(cluster);
        foreach (var shard in map.Shards.OrderBy(shard => ShiftsReads(cluster, shard)))
        {
            var replicas = InOrder(cluster, shard, owners);
            var shiftsReads = ShiftsReads(cluster, shard);
            reply.WriteMapHeader(2);
            reply.WriteBulk("slots"u8);
            reply.WriteArrayHeader(2);
            reply.WriteInteger(shard.FirstSlot);
            reply.WriteInteger(shard.LastSlot);
            reply.WriteBulk("nodes"u8);
            reply.WriteArrayHeader(replicas.Count);
            for (var i = 0; i < replicas.Count; i++)
                WriteShardNode(cluster, reply, replicas[i], (IsLeader: i == 0, shiftsReads));
        }
    }

    /// <summary>The owner, and whom else clients may ask. Nobody who is down, or some would ask only there.</summary>
    private static List<(NodeEntry Node, ReplicaEntry Replica)> InOrder(
        IClusterView cluster, ShardEntry shard, HashSet<int> owners)
    {
        var owner = ShardAvailability.OwnerOf(cluster, shard);
        var found = new List<(NodeEntry, ReplicaEntry)>(shard.Replicas.Length);
        foreach (var replica in shard.Replicas.OrderBy(replica => replica.Node == owner ? 0 : replica.Node))
        {
            // A learner is told of once reads are meant to go there.
            var isReplicaOnly = replica.IsVoter && !owners.Contains(replica.Node);
            var isShown = replica.Node == owner
                || ((replica.ReadWeight > 0 || isReplicaOnly) && !cluster.IsDown(replica.Node));
            if (isShown && cluster.Map.Node(replica.Node) is { } node)
                found.Add((node, replica));
        }
        return found;
    }

    private static bool HasZone(NodeEntry node) => node.Zone is not ("" or ClusterBootstrap.DefaultZone);

    private static string FollowersOf(ShardEntry shard, NodeEntry owner, Dictionary<int, string> ids) => ids.Count == 0
        ? ""
        : string.Join(' ', shard.Replicas
            .Where(replica => replica.IsVoter && replica.Node != owner.Number && ids.ContainsKey(replica.Node))
            .Select(replica => ids[replica.Node]));

    private static bool ShiftsReads(IClusterView cluster, ShardEntry shard)
    {
        var owner = ShardAvailability.OwnerOf(cluster, shard);
        foreach (var replica in shard.Replicas)
        {
            if (replica.Node != owner && replica.ReadWeight > 0)
                return true;
        }
        return false;
    }

    private static void WriteShardNode(
        IClusterView cluster, RespWriter reply, (NodeEntry Node, ReplicaEntry Replica) copy,
        (bool IsLeader, bool ShiftsReads) shard)
    {
        var node = copy.Node;
        reply.WriteMapHeader(7 + (shard.ShiftsReads ? 1 : 0) + (HasZone(node) ? 1 : 0));
        WritePair(reply, "id", node.HexId);
        reply.WriteBulk("port"u8);
        reply.WriteInteger(node.Port);
        WritePair(reply, "ip", node.Host);
        WritePair(reply, "endpoint", node.Host);
        WritePair(reply, "role", shard.IsLeader ? "master" : "replica");
        reply.WriteBulk("replication-offset"u8);
        reply.WriteInteger(0);
        WritePair(reply, "health", cluster.IsDown(node.Number) ? "failed" : "online");
        if (HasZone(node))
            WritePair(reply, Zone, node.Zone);
        if (shard.ShiftsReads)
            WriteWeight(reply, copy.Replica);
    }

    private static void WriteWeight(RespWriter reply, ReplicaEntry replica) =>
        WritePair(reply, ReadWeight, replica.ReadWeight.ToString(CultureInfo.InvariantCulture));

    private static void WritePair(RespWriter reply, string name, string value)
    {
        reply.WriteBulk(name);
        reply.WriteBulk(value);
    }
}
