using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Sums up the health of the replicas by zone.</summary>
internal static class ZoneViews
{
    public static ReplicationView Of(ClusterReading reading, IReadOnlyList<ShardHealth> shards) => new()
    {
        Zones = [.. reading.View.Nodes.GroupBy(node => node.Zone).OrderBy(zone => zone.Key, StringComparer.Ordinal)
            .Select(zone => Of(reading, zone, shards))],
        ShardsUnknown = shards.Count(shard => !shard.IsKnown),
    };

    private static ZoneView Of(
        ClusterReading reading, IGrouping<string, NodeRecord> zone, IReadOnlyList<ShardHealth> shards)
    {
        var nodes = zone.Select(node => node.Number).ToHashSet();
        var replicas = shards.SelectMany(shard => shard.Replicas).Where(one => nodes.Contains(one.Node)).ToArray();
        return new ZoneView
        {
            Zone = zone.Key,
            Nodes = [.. zone.Select(node => node.Name)],
            NodesDown = [.. zone.Where(node => reading.IsDown(node.Number)).Select(node => node.Name)],
            Leaders = shards.Count(shard => nodes.Contains(shard.LeaderNode) && !reading.IsDown(shard.LeaderNode)),
            Replicas = replicas.Length,
            ReplicasInSync = replicas.Count(replica => replica.State == ReplicaState.InSync),
            ReplicasBehind = replicas.Count(replica => replica.State == ReplicaState.Behind),
            ReplicasUnreachable = replicas.Count(replica => replica.State == ReplicaState.Unreachable),
            LagEntriesMax = replicas.Select(replica => replica.LagEntries).DefaultIfEmpty().Max(),
            ShardsAtRisk = shards.Count(shard => shard.DependsOn(nodes)),
        };
    }
}
