using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;
using Xunit;

namespace ShardStore.Simulation.Tests;

public sealed class ZoneLossTests
{
    private const long SettleMicros = 10_000_000;
    private readonly SimulatedWorld _world = new(5);

    [Theory]
    [InlineData("aaabbcc", 3, 5, 2)]
    [InlineData("aaaaabbcc", 3, 5, 2)]
    [InlineData("aaabc", 3, 3, 1)]
    [InlineData("aabc", 3, 3, 1)]
    [InlineData("aaabc", 5, 5, 3)]
    [InlineData("aaaabb", 3, 5, 3)]
    [InlineData("aaaaaa", 3, 5, 5)]
    public void The_votes_are_spread_over_the_zones(string zones, int replicas, int votes, int votesInOneZone)
    {
        var voters = Controller(Start(zones, replicas)).Core!.Meta.Consensus.Members.Voters;
        Assert.Equal(votes, voters.Count);
        Assert.Equal(votesInOneZone, voters.CountBy(node => zones[node - 1]).Max(zone => zone.Value));
    }

    [Fact]
    public void The_metadata_accepts_changes_without_the_zone_of_the_first_nodes()
    {
        var cluster = Start("aaabbcc", replicas: 3);
        foreach (var node in cluster.Nodes.Take(3))
            node.Crash(losesPower: true, "its zone is lost");
        _world.Events.RunUntil(_world.NowMicros + SettleMicros);
        MetaResult? result = null;
        Controller(cluster).OnLoop(core => core.Meta.Propose(new SetPolicy("{}"), answer => result = answer));
        _world.Events.RunUntil(_world.NowMicros + SettleMicros, () => result is not null);
        Assert.True(result?.Ok, result?.Error);
    }

    [Fact]
    public void Every_node_learns_the_links_between_all_zones_and_the_voters()
    {
        var cluster = Start("aaabbcc", replicas: 3);
        _world.Events.RunUntil(_world.NowMicros + SettleMicros);
        foreach (var summary in cluster.Nodes.Select(node => node.Core!.Meta.ReadLinks()))
        {
            var pairs = summary.Links.Select(link => link.From + link.To);
            Assert.Equal("aa ab ac ba bb bc ca cb cc", string.Join(' ', pairs));
            Assert.All(summary.Links, link => Assert.Equal(500, link.RoundTripMicros));
            Assert.Equal(Controller(cluster).Core!.Meta.Consensus.Members.Voters, summary.Voters);
        }
    }

    private static SimulatedNode Controller(SimulatedCluster cluster) =>
        cluster.Nodes.Single(node => node.Core is { Meta.IsLeader: true });

    private SimulatedCluster Start(string zones, int replicas)
    {
        var shape = ClusterShape.Draw(_world.Random) with { Nodes = zones.Length, Shards = 1, Replicas = replicas };
        var cluster = new SimulatedCluster(_world, shape with { Zones = zones });
        foreach (var node in cluster.Nodes)
            node.Start();
        _world.Events.RunUntil(_world.NowMicros + SettleMicros);
        return cluster;
    }
}
