namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>The region of each zone. A node reports its region only after it has joined, and the setting changes one
/// node at a time, so the first node of a zone that names a region decides for the whole zone.</summary>
public sealed class Regions(IEnumerable<NodeRecord> nodes)
{
    private readonly Dictionary<string, string> _ofZone = nodes.Where(node => node.Region is not null)
        .DistinctBy(node => node.Zone).ToDictionary(node => node.Zone, node => node.Region!);

    /// <summary>Empty if no node of the zone names one.</summary>
    public string Of(string zone) => _ofZone.GetValueOrDefault(zone, "");
}
