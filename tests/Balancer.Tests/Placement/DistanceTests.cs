using Xunit;

namespace ShardStore.Balancer.Tests.Placement;

/// <summary>Leaders go where they save delay and traffic, and no other goal takes them back.</summary>
public class DistanceTests
{
    private readonly PlacedCluster _cluster = ZonedClusters.Three();

    [Fact]
    public void Leaders_gather_in_the_zone_of_their_clients_and_the_explanation_states_the_saving()
    {
        var rows = _cluster.Clients(("a", 100)).Settle();

        Assert.Equal([12, 0, 0, 12, 0, 0], _cluster.Led);
        Assert.Equal(Enumerable.Repeat(MoveCause.Distance, 16), rows.Select(row => row.Cause));
        Assert.Contains("At the expected load, this saves 80 ms per request to shard", rows[0].Explanation);
        Assert.False(PlacementHealth.Of(_cluster.Snapshot).Leaders.IsBeyondTolerance);
    }

    [Fact]
    public void Zones_that_are_equally_near_share_the_leaders()
    {
        Assert.Equal(8, _cluster.Clients(("a", 50), ("b", 50)).Settle().Count);
        Assert.Equal([6, 6, 0, 6, 6, 0], _cluster.Led);
    }

    [Fact]
    public void Each_busy_shard_follows_its_own_clients()
    {
        _cluster.Clients().Shards(shard => shard with { Entry = ZonedClusters.Entry((Home(shard), 500)) }).Settle();
        Assert.All(_cluster.Snapshot.Shards, shard => Assert.Equal(Home(shard), _cluster.ZoneOf(shard.Leader)));

        static string Home(ShardLoad shard) => shard.Id.Value <= 6 ? "c" : "a";
    }

    [Fact]
    public void Leaders_move_only_when_the_clients_have_clearly_moved()
    {
        _cluster.Clients(("a", 100)).Settle();
        Assert.Empty(_cluster.Wait(1).Clients(("a", 42), ("c", 58)).Settle());
        Assert.Empty(_cluster.Clients(("c", 0.1)).Settle());
        Assert.Equal(24, _cluster.Clients(("a", 30), ("c", 70)).Settle().Count);

        Assert.Empty(_cluster.Clients(("a", 100)).Settle());
        Assert.Equal(24, _cluster.Wait(0.2).Settle().Count);
    }

    [Fact]
    public void Leaders_are_evened_out_a_day_after_the_last_move_unless_the_cluster_is_idle()
    {
        _cluster.Clients(("a", 100)).Settle();
        Assert.Empty(_cluster.Wait(23).Clients(("a", 25), ("b", 25), ("c", 50)).Settle());
        Assert.Empty(_cluster.Wait(2).Clients().Settle());

        _cluster.Clients(("a", 25), ("b", 25), ("c", 50)).Settle();
        Assert.Equal([4, 4, 4, 4, 4, 4], _cluster.Led);
    }

    [Fact]
    public void Evening_out_gives_a_distant_zone_no_leaders_and_that_is_not_reported_as_uneven()
    {
        _cluster.Clients(("a", 50), ("b", 50)).Settle();
        _cluster.Shards(shard => shard with { DeliberateMoves = [] }).Wait(48);

        Assert.Empty(_cluster.Settle());
        Assert.Contains(_cluster.Decide().Rejections, count => count.Reason == RejectionReason.TooDistant);
        Assert.False(PlacementHealth.Of(_cluster.Snapshot).Leaders.IsBeyondTolerance);
    }

    [Fact]
    public void A_new_controller_moves_nothing_before_it_has_asked_about_the_clients()
    {
        _cluster.Clients(("c", 100)).Settle();
        _cluster.Wait(48).Snapshot = _cluster.Snapshot with { KnowsClientZones = false };
        Assert.Empty(_cluster.Shards(shard => shard with { Entry = default }).Settle());
    }

    [Fact]
    public void Writers_in_unknown_zones_still_get_leaders_near_a_majority()
    {
        _cluster.Clients().Shards(
            shard => shard with { Demand = new(0, 10, 1000), Entry = new(NodeId.None, 0, 10) }).Settle();
        Assert.Equal(0, _cluster.LedIn("c"));
    }

    [Fact]
    public void The_entry_node_attracts_no_leader_that_distance_would_take_away_again()
    {
        var entry = ZonedClusters.Entry(("a", 24), ("c", 76)) with { Node = new NodeId(3), PerSecond = 76 };
        _cluster.Clients().Shards(shard => shard with { Demand = new(0, 10, 1000), Entry = entry }).Settle();
        Assert.Empty(_cluster.Wait(1).Settle());
        Assert.Equal(0, _cluster.LedIn("c"));
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 16)]
    public void Prices_alone_move_leaders_unless_local_followers_serve_the_reads(bool isStandalone, int moves)
    {
        var entry = new EntryNode(NodeId.None, 0, 10) { Zones = [new("a", isStandalone, 10)] };
        _cluster.Clients().Topology("""{"pricePerGigabyte":{"betweenZones":0.02,"betweenRegions":0.09}}""")
            .Shards(shard => shard with { Demand = new(10, 0, 1e6), Entry = entry });
        _cluster.Snapshot = _cluster.Snapshot with { Links = [] };

        var rows = _cluster.Settle();

        Assert.Equal(moves, rows.Count);
        Assert.All(rows, row => Assert.EndsWith(
            $"saves {(_cluster.ZoneOf(row.From) == "c" ? "233.28" : "51.84")} per month in traffic charges.",
            row.Explanation));
    }

    [Fact]
    public void An_overload_takes_leaders_to_the_nearest_node_with_room_and_they_return_after_it()
    {
        _cluster.Clients(("a", 100)).Settle();
        Load(0.08);
        var rows = _cluster.Wait(1).Settle();
        Assert.NotEmpty(rows);
        Assert.All(rows, row => Assert.Equal((true, "b"), (row.Cause.IsForLoad(), _cluster.ZoneOf(row.To))));
        Assert.Contains("this adds 2 ms per request", rows[0].Explanation);
        Assert.DoesNotContain(_cluster.Wait(1).Settle(), row => row.Cause == MoveCause.Distance);

        Load(0.01);
        _cluster.Wait(1).Settle();
        Assert.Equal(24, _cluster.LedIn("a"));

        void Load(double cores) => _cluster.Shards(shard => shard with
        {
            Demand = new ShardDemand(cores / TestCluster.CoresPerOp, 0, 0),
            Forecast = TestCluster.Flat(cores),
        });
    }

    [Fact]
    public void A_copy_is_timed_and_priced_from_the_nearest_replica()
    {
        var cluster = new PlacedCluster("abcc", 1, _ => [1, 2, 3]).WithRegions()
            .Topology("""{"pricePerGigabyte":{"betweenZones":0.02,"betweenRegions":0.09}}""")
            .Shards(shard => shard with { SizeBytes = 2_000_000_000 });
        cluster.Snapshot = cluster.Snapshot with
        {
            Links = [.. cluster.Snapshot.Links.Select(link => link with { BytesPerSecond = Rate(link) })],
        };

        var drain = cluster.Node(3, node => node with { State = NodeState.Draining }).Decide().Recommendations[0];
        var repair = cluster.Node(3, node => node with { State = NodeState.Down, SilentSeconds = 600 })
            .Decide().Recommendations[0];

        Assert.Equal((80e6, 10e6), (drain.Cost.BytesPerSecond, repair.Cost.BytesPerSecond));
        Assert.DoesNotContain("charges", drain.Explanation);
        Assert.EndsWith("The copy costs 0.18 in traffic charges.", repair.Explanation);

        static double Rate(ZoneLink link) => link.From == link.To ? 80e6 : 10e6;
    }

    [Fact]
    public void Distance_adds_a_few_kilobytes_a_shard_to_a_round_of_300_nodes_and_3000_shards()
    {
        var cluster = new PlacedCluster(
            string.Concat(Enumerable.Repeat("abc", 100)), 3000, PlacedCluster.InTurns(300)).WithRegions();
        var plain = Allocated(cluster.Snapshot);
        var entry = ZonedClusters.Entry(("a", 90), ("b", 5), ("c", 5));
        var distant = Allocated(cluster.Snapshot with
        {
            KnowsClientZones = true,
            Shards = [.. cluster.Snapshot.Shards.Select(shard => shard with { Entry = entry })],
        });
        Assert.InRange((distant - plain) / 3000, 1, 2000);

        static long Allocated(ClusterSnapshot snapshot)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            var rows = Planner.Decide(snapshot, TestCluster.NowMs, 1).Recommendations;
            Assert.Equal(snapshot.KnowsClientZones ? 8 : 0, rows.Length);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }
}
