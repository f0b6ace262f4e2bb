using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;

namespace ShardStore.Node.Tests.Topology;

public sealed class VoterSpreadTests
{
    /// <summary>The first letter of a zone is its region. The first five nodes vote at the start.</summary>
    [Theory]
    [InlineData("e1 e2 e3 e1 e2 u1 u1 a1", "a1 e1 e2 u1 u1")]
    [InlineData("e1 e2 e3 e4 e5 u1 a1", "a1 e1 u1")]
    [InlineData("e1 e1 e1 u1 u1 u1 e2", "e1 e1 e2 u1 u1")]
    [InlineData("u1 u1 u1 u1 u1 e1 e2 e3", "e1 e2 e3 u1 u1")]
    [InlineData("e1 e1 e1 e1 e1 e1", "e1 e1 e1 e1 e1")]
    public void Votes_are_spread_over_regions_first_and_then_over_zones(string zones, string expected)
    {
        var nodes = zones.Split(' ').Select((zone, at) => new NodeRecord(at + 1, "", "", "", 0, 0, 0, zone, 1, false))
            .ToDictionary(node => node.Number, node => node with { Region = node.Zone[..1] });
        List<int> voters = [1, 2, 3, 4, 5];
        for (var changes = 0; ; changes++)
        {
            Assert.True(changes < 20, "the votes keep moving");
            var spread = new VoterSpread(nodes, voters);
            if (voters.Count > spread.WantedCount(3, 5))
                voters.Remove(spread.Surplus(leader: 1));
            else if (spread.Replacements(nodes.Keys.Except(voters), leader: 1).FirstOrDefault() is { } best)
                voters.Add(best.First());
            else
                break;
        }
        Assert.Equal(expected, string.Join(' ', voters.Select(voter => nodes[voter].Zone).Order()));
    }
}
