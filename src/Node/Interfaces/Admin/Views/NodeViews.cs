using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Members with their latest sample.</summary>
internal static class NodeViews
{
    public static IReadOnlyList<NodeView> All(ClusterReading reading)
    {
        var shards = reading.View.Map.Shards;
        var led = shards.CountBy(shard => shard.LeaderNode).ToDictionary();
        var held = shards.SelectMany(shard => shard.Replicas).CountBy(replica => replica.Node).ToDictionary();
        return [.. reading.View.Nodes.Select(node =>
            Of(reading, node, led.GetValueOrDefault(node.Number), held.GetValueOrDefault(node.Number)))];
    }

    public static NodeView One(ClusterReading reading, string name) =>
        All(reading).FirstOrDefault(node => node.Name == name)
            ?? throw AdminProblem.UnknownNode("node", name, reading.NodeNames);

    /// <summary>The two reasons that last until an operator acts. `ctl why` knows those that pass.</summary>
    private static string? DrainProblem(MetaView view, NodeRecord node)
    {
        var (withoutNode, withoutZone) = (0, 0);
        foreach (var shard in view.Shards)
        {
            var holders = view.Nodes.Where(other => shard.Replicas.Any(r => r.Node == other.Number && r.IsVoter))
                .ToList();
            if (holders.Count > view.ReplicaCount || !holders.Remove(node))
                continue;
            var free = view.Nodes.Where(other => !other.Draining && !holders.Contains(other)).ToArray();
            if (free.Length == 0)
                withoutNode++;
            else if (!HoldsIn(node.Zone) && free.All(other => HoldsIn(other.Zone)))
                withoutZone++;

            bool HoldsIn(string zone) => holders.Exists(holder => holder.Zone == zone);
        }
        return withoutNode > 0
            ? $"{withoutNode} shards have a replica on every other node that is not being drained. The drain continues "
                + "when you add a node or lower the replica count (ctl replicas)."
            : withoutZone > 0
            ? $"{withoutZone} shards would be spread over fewer zones. Add a node in the zone {node.Zone} or in a new "
                + "one, or move these replicas with ctl migrate."
            : null;
    }

    private static NodeView Of(ClusterReading reading, NodeRecord node, int led, int held)
    {
        var known = reading.Known(node.Number);
        return new NodeView
        {
            Number = node.Number,
            Name = node.Name,
            HexId = node.HexId,
            PeerHost = node.PeerHost,
            Host = node.Host,
            Port = node.Port,
            PeerPort = node.PeerPort,
            AdminPort = node.AdminPort,
            Zone = node.Zone,
            Region = reading.Regions.Of(node.Zone) is { Length: > 0 } region ? region : null,
            CapacityCores = node.CapacityCores,
            State = reading.IsDown(node.Number) ? "down" : node.Draining ? "draining" : "active",
            MaintenanceUntilUnixMs = node.IsInMaintenance(reading.UnixMs) ? node.MaintenanceUntilMs : null,
            DrainProblem = node.Draining ? DrainProblem(reading.View, node) : null,
            IsMetaLeader = node.Number == reading.View.LeaderNode,
            ShardsLed = led,
            ReplicasHeld = held,
            Utilization = known is null ? null : UtilizationView.Of(known, reading.NowMs),
            InConsensusFrames = node.Number == reading.SelfNode ? 0 : known?.InConsensusFrames ?? 0,
        };
    }
}
