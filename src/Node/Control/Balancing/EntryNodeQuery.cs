using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Finds the entry node of each shard from the <see cref="EntryMeter"/> of all nodes that answer. On the first
/// loop. <code>reply: (shard:4 standalone:float32 cluster:float32)*</code></summary>
internal static class EntryNodeQuery
{
    public static void Serve(ControlPlane control, Func<EntryRate[]> take) =>
        control.ServeRows(ControlKind.EntryRates, take);

    /// <summary>
    /// Does not call back while older nodes may be members, because they cannot read the resulting moves.
    /// </summary>
    public static void Ask(ControlPlane control, ShardMap map, Action<IReadOnlyDictionary<int, EntryNode>> done)
    {
        if (!Features.LeadersNearClients.IsEnabledAt(map.Level))
            return;
        control.GatherRows<EntryRate>(ControlKind.EntryRates, [.. map.Nodes.Select(node => node.Number)], rows =>
        {
            var entries = new Dictionary<int, EntryNode>();
            foreach (var (node, (shard, standalone, cluster)) in rows)
            {
                var known = entries.GetValueOrDefault(shard);
                var total = known.TotalPerSecond + standalone + cluster;
                entries[shard] = standalone > known.PerSecond
                    ? new EntryNode(new NodeId(node), standalone, total)
                    : known with { TotalPerSecond = total };
            }
            done(entries);
        });
    }
}
