using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Decides how the votes of the metadata group are divided among the zones, so that the loss of any one zone
/// leaves a majority.</summary>
/// <param name="nodes">All members.</param>
/// <param name="voters">The nodes that vote now.</param>
internal sealed class VoterSpread(IEnumerable<NodeRecord> nodes, IReadOnlyList<int> voters)
{
    private readonly Dictionary<int, NodeRecord> _nodes = nodes.ToDictionary(node => node.Number);

    /// <summary>The zone without which the voters have no majority, or null.</summary>
    public string? CriticalZone => _nodes.Values.Select(node => node.Zone).Distinct()
        .Where(zone => 2 * VotesIn(zone) >= voters.Count).MaxBy(VotesIn);

    /// <summary>The largest number of voters that can survive a zone, or the maximum if none can. With three nodes in
    /// one zone and one in each of two others, that is three.</summary>
    public int WantedCount(int countMin, int countMax)
    {
        var sizes = _nodes.Values.Where(node => !node.Draining).CountBy(node => node.Zone).ToArray();
        for (var count = countMax; count >= countMin; count--)
        {
            if (sizes.Sum(size => Math.Min(size.Value, (count - 1) / 2)) >= count)
                return count;
        }
        return countMax;
    }

    /// <summary>Groups nodes by the votes that their zones have, fewest first.</summary>
    public IEnumerable<IGrouping<int, int>> ByVotes(IEnumerable<int> numbers) =>
        numbers.GroupBy(node => VotesIn(ZoneOf(node))).OrderBy(group => group.Key);

    /// <summary>Whether the votes become more even if this node gets one and the fullest zone then loses one.</summary>
    public bool IsImprovedBy(int node) => ByVotes(voters).Last().Key >= VotesIn(ZoneOf(node)) + 2;

    /// <summary>A voter of the fullest zone. It is never the leader, which would have to step down.</summary>
    public int Surplus(int leader) => ByVotes(voters.Where(voter => voter != leader)).Last().Max();

    private string? ZoneOf(int node) => _nodes.GetValueOrDefault(node)?.Zone;

    private int VotesIn(string? zone) => voters.Count(voter => ZoneOf(voter) == zone);
}
