using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;

namespace ShardStore.Node.Tests.Hosting;

public sealed class InitialPlacementTests
{
    [Theory]
    [InlineData("aabbcc", 3, 1)]
    [InlineData("abcabcabc", 3, 1)]
    [InlineData("aaaabc", 3, 1)]
    [InlineData("aabb", 3, 2)]
    [InlineData("aabbcc", 5, 2)]
    public void No_zone_holds_more_replicas_of_a_shard_than_it_must(string zones, int replicas, int most)
    {
        var shards = BootstrapLayout.Shards(
            new FoundCluster("c", zones.Length, 36, replicas) { Zones = [.. zones.Select(zone => $"{zone}")] });
        Assert.All(shards, shard =>
        {
            Assert.Equal(replicas, shard.Replicas.DistinctBy(replica => replica.Node).Count());
            Assert.Equal(most, shard.Replicas.CountBy(replica => zones[replica.Node - 1]).Max(zone => zone.Value));
        });
        var leaders = shards.CountBy(shard => shard.Replicas[0].Node);
        Assert.All(leaders, node => Assert.Equal(36 / zones.Length, node.Value));
    }

    [Fact]
    public void Without_zones_the_placement_is_that_of_earlier_releases()
    {
        var shards = BootstrapLayout.Shards(new FoundCluster("c", 4, 4, 3));
        Assert.Equal(
            ["123", "234", "341", "412"], shards.Select(shard => string.Concat(shard.Replicas.Select(r => r.Node))));
    }

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    public void Every_node_of_a_new_cluster_can_take_a_leadership_off_any_other(int nodes)
    {
        var shards = BootstrapLayout.Shards(new BootstrapAtLevel("c", nodes, 4 * nodes, 3, CommandLevel.Current));
        Assert.All(shards.GroupBy(shard => shard.Replicas[0].Node), led => Assert.Equal(
            (4, nodes), (led.Count(), led.SelectMany(shard => shard.Replicas).DistinctBy(each => each.Node).Count())));
        Assert.All(
            shards.SelectMany(shard => shard.Replicas).CountBy(replica => replica.Node),
            node => Assert.InRange(node.Value, 11, 13));
    }

    [Fact]
    public void A_stopping_node_gives_its_shards_to_the_nodes_that_lead_least()
    {
        // Node 1 leads six shards, node 2 four and node 3 none.
        var shards = BootstrapLayout.Shards(new FoundCluster("c", 3, 10, 3))
            .ToDictionary(shard => shard.Id, shard => shard with { LeaderNode = shard.Id <= 6 ? 1 : 2 });
        var tally = new LeaderTally();
        var (second, third) = (BootstrapLayout.ReplicaIdOf(1, 2), BootstrapLayout.ReplicaIdOf(1, 3));
        var chosen = Enumerable.Range(1, 6).Select(shard => tally.Assign(shard, [second, third], shards)).ToArray();
        Assert.Equal(5, chosen.Count(replica => replica == third));
    }
}
