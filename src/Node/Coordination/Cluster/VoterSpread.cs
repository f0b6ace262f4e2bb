using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Decides how the votes of the metadata group are divided among the regions and their zones, so that the loss
/// of any one of them leaves a majority.</summary>
/// <param name="nodes">All members.</param>
/// <param name="voters">The nodes that vote now.</param>
internal sealed class VoterSpread(IReadOnlyDictionary<int, NodeRecord> nodes, IReadOnlyList<int> voters)
{
    private readonly Regions _regions = new(nodes.Values);

    /// <summary>The largest number of voters that can survive a region, or else a zone, or the maximum if none can.
    /// With three nodes in one zone and one in each of two others, that is three.</summary>
    public int WantedCount(int countMin, int countMax) =>
        SurvivingCount(RegionOf, countMin, countMax) ?? SurvivingCount(ZoneOf, countMin, countMax) ?? countMax;

    /// <summary>Groups nodes by how evenly the votes would be spread if one of them got another, best first.</summary>
    public IEnumerable<IEnumerable<int>> Additions(IEnumerable<int> candidates) =>
        Rank(candidates, node => ConcentrationOf([.. voters, node]));

    /// <summary>The same for the nodes that would improve the spread by replacing a voter.</summary>
    public IEnumerable<IEnumerable<int>> Replacements(IEnumerable<int> candidates, int leader) =>
        Rank(candidates, node => BestRemoval([.. voters, node], leader).Left)
            .TakeWhile(group => group.Key.CompareTo(ConcentrationOf(voters)) < 0);

    /// <summary>The voter that is needed least. It is never the leader, which would have to step down.</summary>
    public int Surplus(int leader) => BestRemoval(voters, leader).Voter;

    private int? SurvivingCount(Func<int, string> domainOf, int countMin, int countMax)
    {
        var sizes = nodes.Values.Where(node => !node.Draining).CountBy(node => domainOf(node.Number)).ToArray();
        for (var count = countMax; count >= countMin; count--)
        {
            if (sizes.Sum(size => Math.Min(size.Value, (count - 1) / 2)) >= count)
                return count;
        }
        return null;
    }

    /// <summary>The nodes of a zone are interchangeable, so the outcome is computed once for each zone.</summary>
    private IEnumerable<IGrouping<(int, int), int>> Rank(IEnumerable<int> candidates, Func<int, (int, int)> outcome) =>
        from zone in candidates.GroupBy(ZoneOf)
        let concentration = outcome(zone.First())
        orderby concentration
        from node in zone
        group node by concentration;

    private (int Voter, (int, int) Left) BestRemoval(IReadOnlyList<int> votes, int leader) => votes
        .Where(voter => voter != leader).OrderDescending()
        .Select(voter => (Voter: voter, Left: ConcentrationOf([.. votes.Where(other => other != voter)])))
        .MinBy(removal => removal.Left);

    /// <summary>The sums of the squared votes, which are lowest for an even spread. Regions count first.</summary>
    private (int Regions, int Zones) ConcentrationOf(IReadOnlyList<int> votes) => (
        votes.CountBy(RegionOf).Sum(region => region.Value * region.Value),
        votes.CountBy(ZoneOf).Sum(zone => zone.Value * zone.Value));

    private string RegionOf(int node) => _regions.Of(ZoneOf(node));

    private string ZoneOf(int node) => nodes.GetValueOrDefault(node)?.Zone ?? "";
}
