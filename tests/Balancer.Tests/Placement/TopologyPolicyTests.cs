using ShardStore.Tests;
using Xunit;

namespace ShardStore.Balancer.Tests.Placement;

/// <summary>Regions, and the zones and regions that the policy names.</summary>
public class TopologyPolicyTests
{
    private readonly PlacedCluster _cluster = ZonedClusters.Three();

    [Fact]
    public void Leaders_go_to_the_preferred_zones_and_return_after_an_election_elsewhere()
    {
        var rows = _cluster.Topology("""{"leaderZones":[["c"],["b"]]}""").Clients(("a", 100)).Settle();
        Assert.Equal([0, 0, 12, 0, 0, 12], _cluster.Led);
        Assert.Equal(Enumerable.Repeat(MoveCause.PreferredZone, 16), rows.Select(row => row.Cause));
        AssertHealthy(_cluster);

        _cluster.Silence(3, 20).Settle();
        Assert.Equal((0, 12), (_cluster.LedIn("a"), _cluster.LedIn("b")));

        _cluster.Node(3, node => node with { State = NodeState.Active, SilentSeconds = 0 }).Settle();
        Assert.Equal(24, _cluster.LedIn("c"));
    }

    [Fact]
    public void A_node_in_maintenance_hands_over_to_the_next_preferred_zone()
    {
        _cluster.Topology("""{"leaderZones":[["a"],["c"]]}""").Settle();
        var rows = _cluster.Node(1, node => node with { InMaintenance = true }).Settle();
        Assert.Equal(12, rows.Count);
        Assert.All(rows, row => Assert.Equal((MoveCause.Maintenance, "c"), (row.Cause, _cluster.ZoneOf(row.To))));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_policy_decides_whether_an_overload_overrides_the_preferred_zones(bool overrides)
    {
        var value = overrides ? "true" : "false";
        _cluster.Topology($$"""{"overloadOverridesLeaderZones":{{value}},"leaderZones":[["a"]]}""").Settle();
        _cluster.Shards(shard => shard with { Demand = new(800, 0, 0), Forecast = TestCluster.Flat(0.08) }).Settle();

        Assert.DoesNotContain(_cluster.Wait(1).Settle(), row => row.Cause == MoveCause.PreferredZone);
        Assert.Equal(overrides, _cluster.LedIn("a") < 24);
        Assert.Equal(
            !overrides, _cluster.Decide().Rejections.Any(count => count.Reason == RejectionReason.OutsideLeaderZones));
    }

    [Fact]
    public void Replicas_spread_over_regions_before_zones()
    {
        var cluster = new PlacedCluster("cdecdeaa", 16, PlacedCluster.InTurns(6)).WithRegions();
        var rows = cluster.Settle();
        Assert.All(cluster.Layouts(), zones => Assert.Matches("^a[cd][de]$", zones));
        Assert.Contains("has 3 replicas in region us and 0 in region eu", rows[0].Explanation);
        AssertHealthy(cluster);
    }

    [Fact]
    public void The_preferred_zones_get_a_majority_of_each_shard()
    {
        var cluster = new PlacedCluster("abcdabcd", 24, PlacedCluster.InTurns(8)).WithRegions();
        cluster.Topology("""{"leaderZones":[["a","b"]]}""").Settle();
        Assert.All(cluster.Layouts(), zones => Assert.StartsWith("ab", zones));
        Assert.Equal(24, cluster.LedIn("a") + cluster.LedIn("b"));
        AssertHealthy(cluster);
    }

    [Fact]
    public void Replicas_leave_the_regions_that_are_not_listed_and_no_repair_goes_there()
    {
        _cluster.Topology("""{"replicaRegions":["eu"]}""").Settle();
        Assert.DoesNotContain(_cluster.Layouts(), zones => zones.Contains('c'));
        AssertHealthy(_cluster);

        Assert.DoesNotContain(
            _cluster.Silence(1, 600).Settle().Concat(_cluster.Silence(2, 600).Settle()),
            row => _cluster.ZoneOf(row.To) == "c");
    }

    [Fact]
    public void A_replica_that_cannot_leave_a_forbidden_region_is_reported()
    {
        var cluster = new PlacedCluster("abc", 3, PlacedCluster.InTurns(3)).WithRegions();
        Assert.Empty(cluster.Topology("""{"replicaRegions":["ue"]}""").Settle());
        Assert.Empty(PlacementHealth.Of(cluster.Snapshot).ZoneViolations);

        cluster.Topology("""{"replicaRegions":["eu"]}""").Settle();
        Assert.Equal(3, PlacementHealth.Of(cluster.Snapshot).ZoneViolations.Length);
    }

    [Fact]
    public void Random_zones_clients_and_policies_come_to_rest()
    {
        var random = TestSeed.NewRandom();
        for (var i = 0; i < 40; i++)
        {
            var zones = string.Concat(Enumerable.Range(0, random.Next(3, 10)).Select(_ => Zone()));
            var cluster = new PlacedCluster(zones, random.Next(1, 20), PlacedCluster.InTurns(zones.Length));
            var (first, regions) = (Zone(), random.Next(4) == 0 ? "\"us\"" : "");
            var preferred = random.Next(3) == 0 ? $"[\"{first}\"]" : "";
            cluster.WithRegions().Topology($$"""{"leaderZones":[{{preferred}}],"replicaRegions":[{{regions}}]}""")
                .Clients().Shards(shard => shard with
                {
                    Demand = new ShardDemand(random.Next(10), random.Next(10), 1000),
                    Entry = ZonedClusters.Entry((first, random.Next(100)), (Zone(), random.Next(100))),
                });
            // Moves that waited for a cooldown, or for the day after which leaders are released, may still follow.
            for (var day = 0; day < 3; day++)
                cluster.Wait(25).Settle();
            Assert.Empty(cluster.Wait(25).Settle());
        }

        string Zone() => $"{(char)('a' + random.Next(5))}";
    }

    [Theory]
    [InlineData("""{"leaderZones":["a"]}""", "leaderZones[0]", "such as [[")]
    [InlineData("""{"leaderZones":[[]]}""", "leaderZones[0]", "at least one")]
    [InlineData("""{"leaderZones":[["a"],["b","a"]]}""", "leaderZones[1][1]", "'a' is listed twice")]
    [InlineData("""{"replicaRegions":[null]}""", "replicaRegions[0]", "is empty")]
    [InlineData("""{"pricePerGigabyte":{"betweenZones":-1}}""", "pricePerGigabyte.betweenZones", "from 0 to")]
    [InlineData("""{"clientSubnets":[{"subnet":"10.0.1","zone":"a"}]}""", "clientSubnets[0].subnet", "10.0.1.0/24")]
    [InlineData("""{"clientSubnets":[{"subnet":"10.0.1.0/24"}]}""", "clientSubnets[0].zone", "is empty")]
    public void A_bad_section_is_refused_with_the_path_of_the_field(string json, string path, string part)
    {
        var refused = Assert.Throws<PolicyException>(() => _cluster.Topology(json));
        Assert.Equal($"$.topology.{path}", refused.Path);
        Assert.Contains(part, refused.Message);
    }

    [Fact]
    public void A_single_zone_may_stand_for_a_group()
    {
        var json = PolicySpelling.Of("""{"format":1,"topology":{"leader_zones":["b",["a","c"]]}}""");
        var rules = PolicyDocument.TopologyOf(json);
        Assert.Equal([1, 0, 1, 2], "abcd".Select(zone => rules.LeaderRankOf($"{zone}")));
    }

    private static void AssertHealthy(PlacedCluster cluster)
    {
        var health = PlacementHealth.Of(cluster.Snapshot);
        Assert.Empty(health.ZoneViolations);
        Assert.False(health.Leaders.IsBeyondTolerance || health.Replicas.IsBeyondTolerance, $"{health}");
    }
}
