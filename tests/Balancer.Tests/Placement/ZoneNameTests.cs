using Xunit;

namespace ShardStore.Balancer.Tests.Placement;

public class ZoneNameTests
{
    [Theory]
    [InlineData("default", "", "no zone or region")]
    [InlineData("c", "", "no region")]
    [InlineData("eu", "eu", "no zone")]
    [InlineData("c", "EU", "the region 'EU' instead of 'eu'")]
    [InlineData("B", "eu", "the zone 'B' instead of 'b'")]
    public void A_node_with_a_doubtful_place_gets_no_replicas_until_it_is_corrected(
        string zone, string region, string doubt)
    {
        var cluster = WithFourthNode(zone, region);
        var doubts = ZoneNames.FindDoubtful([.. cluster.Snapshot.Nodes.Select(node => (node.Zone, node.Region))]);
        Assert.Equal(KeyValuePair.Create(zone, doubt), Assert.Single(doubts));
        cluster.Settle();
        Assert.Equal([8, 8, 8, 0], cluster.Held);
        Assert.Empty(PlacementHealth.Of(cluster.Snapshot).ZoneViolations);

        cluster.Node(4, node => node with { Zone = "b", Region = "eu" }).Settle();
        Assert.Equal([6, 6, 6, 6], cluster.Held);
    }

    [Fact]
    public void A_repair_does_not_wait_for_the_correction()
    {
        var cluster = WithFourthNode(ZoneNames.Default, "").Silence(1, seconds: 86_400);
        cluster.Settle();
        Assert.Equal([0, 8, 8, 8], cluster.Held);
    }

    [Fact]
    public void The_first_node_that_is_given_a_zone_does_not_attract_every_shard()
    {
        var cluster = new PlacedCluster("aaaaaa", 12, PlacedCluster.InTurns(6));
        for (var id = 2; id <= 6; id++)
            cluster.Node(id, node => node with { Zone = ZoneNames.Default });
        cluster.Settle();
        Assert.All(cluster.Held, held => Assert.Equal(6, held));
    }

    [Fact]
    public void A_region_needs_no_zones() =>
        Assert.Empty(ZoneNames.FindDoubtful([("eu-a", "eu"), ("eu-b", "eu"), ("us", "us")]));

    private static PlacedCluster WithFourthNode(string zone, string region) =>
        new PlacedCluster("aabb", 8, PlacedCluster.InTurns(3)).WithRegions()
            .Node(4, node => node with { Zone = zone, Region = region });
}
