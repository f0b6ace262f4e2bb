using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Control.Scaling;

/// <summary>How many nodes each zone should have, relative to the others. All count the same, except for a zone in
/// which the leaders have gathered, because that is where the load is.</summary>
internal sealed class ZoneWeights(MetaView view)
{
    /// <summary>A zone that leads up to this many times its even share, as after an election, counts as any other.
    /// </summary>
    private const double UsualMax = 1.4;

    private readonly int _zones = view.Nodes.DistinctBy(node => node.Zone).Count();

    private readonly Dictionary<string, int> _led = view.Shards
        .Join(view.Nodes, shard => shard.LeaderNode, node => node.Number, (_, node) => node.Zone)
        .CountBy(zone => zone).ToDictionary();

    /// <summary>The zone with the lowest value gets the next node, and that with the highest loses one.</summary>
    public double Fullness(string zone, int nodes)
    {
        var share = (double)_zones * _led.GetValueOrDefault(zone) / Math.Max(1, view.Shards.Length);
        return nodes / (share > UsualMax ? share : 1);
    }
}
