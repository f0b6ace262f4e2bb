using System.Runtime.InteropServices;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Cluster;
using ShardStore.Node.Routing;
using ShardStore.Node.Telemetry;

namespace ShardStore.Node.Balancing;

/// <summary>Finds the entry node of each shard from the <see cref="EntryMeter"/> of all nodes that answer. On the first
/// loop. <code>reply: (shard:4 standalone:float32 cluster:float32)*</code></summary>
internal static class EntryNodeQuery
{
    public static void Serve(ControlPlane control, Func<EntryRate[]> take) => control.Handle(
        [ControlKind.EntryRates],
        (request, done) =>
            done(new() { Id = request.Id, Ok = true, Reply = MemoryMarshal.AsBytes(take().AsSpan()).ToArray() }));

    /// <summary>
    /// Does not call back while older nodes may be members, because they cannot read the resulting moves.
    /// </summary>
    public static void Ask(ControlPlane control, ShardMap map, Action<IReadOnlyDictionary<int, EntryNode>> done)
    {
        var (entries, left) = (new Dictionary<int, EntryNode>(), map.Nodes.Length);
        foreach (var node in Features.LeadersNearClients.IsEnabledAt(map.Level) ? map.Nodes : [])
        {
            control.Ask(node.Number, new ControlRequest { Id = 0, Kind = ControlKind.EntryRates }, reply =>
            {
                foreach (var (shard, standalone, cluster) in MemoryMarshal.Cast<byte, EntryRate>(reply.Reply))
                {
                    var known = entries.GetValueOrDefault(shard);
                    var total = known.TotalPerSecond + standalone + cluster;
                    entries[shard] = standalone > known.PerSecond
                        ? new EntryNode(new NodeId(node.Number), standalone, total)
                        : known with { TotalPerSecond = total };
                }
                if (--left == 0)
                    done(entries);
            });
        }
    }
}
