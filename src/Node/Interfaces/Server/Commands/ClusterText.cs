using System.Globalization;
using System.Text;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.Interfaces.Server.Commands;

/// <summary>CLUSTER NODES and INFO. Every node counts as a master, with the slots of the shards it leads; but for
/// "myself" all nodes with the same map tell the same, which redis-cli checks.</summary>
internal static class ClusterText
{
    public static string Nodes(IClusterView cluster)
    {
        var map = cluster.Map;
        var text = new StringBuilder();
        foreach (var node in map.Nodes)
        {
            var isDown = cluster.IsDown(node.Number);
            var flags = (node.Number == cluster.SelfNode ? "myself,master" : "master") + (isDown ? ",fail" : "");
            text.Append(CultureInfo.InvariantCulture,
                $"{node.HexId} {node.Host}:{node.Port}@{node.PeerPort} {flags} - 0 0 {map.Epoch} ");
            text.Append(isDown ? "disconnected" : "connected");
            AppendSlots(text, cluster, node.Number);
            text.Append('\n');
        }
        return text.ToString();
    }

    /// <summary>A node as one that follows another; it is up.</summary>
    public static string Replica(ShardMap map, NodeEntry node, NodeEntry leader) => string.Create(
        CultureInfo.InvariantCulture,
        $"{node.HexId} {node.Host}:{node.Port}@{node.PeerPort} slave {leader.HexId} 0 0 {map.Epoch} connected");

    /// <summary>The cluster goes on without the slots it has lost (cluster-require-full-coverage is "no"); it has
    /// failed when most nodes are down, as nothing can change then, or when slots are nowhere at all.</summary>
    public static string Info(IClusterView cluster, bool isSuspended)
    {
        var map = cluster.Map;
        var slots = new int[3];
        foreach (var shard in map.Shards)
        {
            // A slot whose node is not listed yet is nowhere for a client; redis-cli crashes on a list of none.
            if (map.Node(ShardAvailability.OwnerOf(cluster, shard)) is not null)
                slots[(int)ShardAvailability.Of(cluster, shard)] += shard.LastSlot - shard.FirstSlot + 1;
        }
        var isWhole = !isSuspended && slots.Sum() == ShardMap.SlotCount
            && map.Nodes.Count(node => !cluster.IsDown(node.Number)) * 2 > map.Nodes.Length;
        var (sent, received) = cluster.PeerMessages;
        (string Name, object Value)[] lines =
        [
            ("cluster_state", isWhole ? "ok" : "fail"),
            ("cluster_slots_assigned", slots.Sum()),
            ("cluster_slots_ok", slots[(int)ShardAvailability.State.Served]),
            ("cluster_slots_pfail", slots[(int)ShardAvailability.State.Electing]),
            ("cluster_slots_fail", slots[(int)ShardAvailability.State.Lost]),
            ("cluster_known_nodes", map.Nodes.Length),
            ("cluster_size", ShardAvailability.OwnersOf(cluster).Count),
            ("cluster_current_epoch", map.Epoch),
            ("cluster_my_epoch", map.Epoch),
            ("cluster_stats_messages_sent", sent),
            ("cluster_stats_messages_received", received),
            ("total_cluster_links_buffer_limit_exceeded", 0),
        ];
        return string.Concat(lines.Select(line => $"{line.Name}:{line.Value}\r\n"));
    }

    /// <summary>Neighbouring shards of one leader are told as one range.</summary>
    private static void AppendSlots(StringBuilder text, IClusterView cluster, int node)
    {
        var first = -1;
        var last = -2;
        foreach (var shard in cluster.Map.Shards)
        {
            if (ShardAvailability.OwnerOf(cluster, shard) != node)
                continue;
            if (shard.FirstSlot != last + 1)
            {
                AppendRange(text, first, last);
                first = shard.FirstSlot;
            }
            last = shard.LastSlot;
        }
        AppendRange(text, first, last);
    }

    private static void AppendRange(StringBuilder text, int first, int last)
    {
        if (first < 0)
            return;
        text.Append(CultureInfo.InvariantCulture, $" {first}");
        if (last != first)
            text.Append(CultureInfo.InvariantCulture, $"-{last}");
    }
}
