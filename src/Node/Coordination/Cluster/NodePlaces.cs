using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Where the members are, and which of those places the policy prefers. It is immutable, and computes each
/// part when it is first needed.</summary>
public sealed class NodePlaces(IReadOnlyDictionary<int, NodeRecord> nodes, PolicyRecord? policy)
{
    private readonly Lazy<Regions> _regions = new(() => new Regions(nodes.Values.OrderBy(node => node.Number)));

    private readonly Lazy<TopologyRules> _rules =
        new(() => policy is null ? TopologyRules.Default : PolicyDocument.TopologyOf(policy.Json));

    /// <inheritdoc cref="TopologyRules.LeaderRankOf"/>
    public int LeaderRank(int node) => _rules.Value.LeaderRankOf(ZoneOf(node));

    /// <summary>0 for two nodes in one zone, 1 in one region, and otherwise 2.</summary>
    public int Separation(int one, int other) => ZoneOf(one) == ZoneOf(other) ? 0
        : _regions.Value.Of(ZoneOf(one)) == _regions.Value.Of(ZoneOf(other)) ? 1
        : 2;

    private string ZoneOf(int node) => nodes.GetValueOrDefault(node)?.Zone ?? "";
}
