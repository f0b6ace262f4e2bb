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
            DrainProblem = node.Draining ? new PlacementObstacles(reading).OfDrain(node) : null,
            IsMetaLeader = node.Number == reading.View.LeaderNode,
            ShardsLed = led,
            ReplicasHeld = held,
            Utilization = known is null ? null : UtilizationView.Of(known, reading.NowMs),
            InConsensusFrames = node.Number == reading.SelfNode ? 0 : known?.InConsensusFrames ?? 0,
        };
    }
}
