using Xunit;
using static ShardStore.Balancer.Tests.Placement.PlacedCluster;

namespace ShardStore.Balancer.Tests.Placement;

/// <summary>Repair, the replica count, zones, drains and maintenance.</summary>
public class PlacementPlannerTests
{
    private static PlacedCluster FourNodes => new("aaaa", 12, InTurns(4));

    [Theory]
    [InlineData("within the grace period", 299, 300, false, 0)]
    [InlineData("after it", 300, 300, false, 9)]
    [InlineData("with repair turned off", 1e6, 0, false, 0)]
    [InlineData("in maintenance", 1e6, 300, true, 0)]
    public void A_silent_node_is_repaired_only_after_the_grace_period(
        string name, double silent, double grace, bool inMaintenance, int copies)
    {
        var cluster = FourNodes.Silence(4, silent).Node(4, node => node with { InMaintenance = inMaintenance })
            .Policy(policy => policy with { Limits = new MoveLimits { RepairAfterSeconds = grace } });
        Assert.Equal(9, PlacementHealth.Of(cluster.Snapshot).UnderReplicated.Length);

        var rows = cluster.Settle().FindAll(row => row.Kind.CopiesData());

        Assert.True(rows.Count == copies && rows.TrueForAll(row => row.Cause == MoveCause.Repair), name);
        Assert.Equal(9 - copies, PlacementHealth.Of(cluster.Snapshot).UnderReplicated.Length);
    }

    [Fact]
    public void A_shard_is_repaired_although_its_writes_are_faster_than_a_copy()
    {
        var cluster = new PlacedCluster("aaaa", 1, _ => [1, 2, 3]).Silence(3, 400)
            .Shards(shard => shard with { Demand = new ShardDemand(0, 10, 2e6) })
            .Policy(policy => policy with { Limits = new MoveLimits { BytesPerSecondMax = 1e6 } });

        Assert.Equal(MoveCause.Repair, Assert.Single(cluster.Decide().Recommendations).Cause);
    }

    [Fact]
    public void Shards_with_the_fewest_live_replicas_are_repaired_first()
    {
        var cluster = new PlacedCluster("aaaaaaa", 6, shard => shard == 5 ? [1, 2, 3, 6, 7] : [1, 2, 3, 4, 7])
            .Silence(6, 400).Silence(7, 400)
            .Policy(policy => policy with { Limits = new MoveLimits { ReplicaMovesMax = 1 } });
        cluster.Snapshot = cluster.Snapshot with { ReplicaCount = 5 };

        var row = cluster.Decide().Recommendations[0];

        Assert.Equal((6, MoveCause.Repair, 90), (row.Shard.Value, row.Cause, row.Urgency.PlacementPoints));
        Assert.StartsWith("n6 has been silent for 6 min, and shard 6 has 3 of 5 live replicas.", row.Explanation);
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public void Only_the_loss_of_a_single_node_is_repaired_onto_a_node_that_it_overloads(int lost, int repairs)
    {
        var cluster = new PlacedCluster("aaaaa", 2, shard => shard == 0 ? [1, 2, 4] : [1, 2, 3, 5])
            .Shards(shard => shard with { Demand = new ShardDemand(0, 2000, 0), Forecast = TestCluster.Flat(0.2) })
            .Silence(4, 400);
        cluster.Snapshot = cluster.Snapshot with { ReplicaCount = 0 };
        cluster.Node(3, node => node with { CapacityCores = 0.15 }).Node(5, node => node with { CapacityCores = 0.15 });
        if (lost == 2)
            cluster.Silence(5, 20);

        Assert.Equal(repairs, cluster.Decide().Recommendations.Count(row => row.Cause == MoveCause.Repair));
    }

    [Fact]
    public void A_repair_never_fills_a_disk_and_never_drops_a_replica_that_it_cannot_rebuild()
    {
        var full = FourNodes.Silence(4, 400);
        for (var id = 1; id <= 3; id++)
            full.Node(id, node => node with { Utilization = node.Utilization with { Disk = 0.9 } });
        var three = new PlacedCluster("aaa", 6, InTurns(3)).Silence(3, 400);

        Assert.Contains(full.Decide().Rejections, count => count.Reason == RejectionReason.TargetDiskFull);
        Assert.Contains(three.Decide().Rejections, count => count.Reason == RejectionReason.NoFreeNode);
        Assert.All(full.Settle().Concat(three.Settle()), row => Assert.Equal(MoveKind.LeaderTransfer, row.Kind));
    }

    [Fact]
    public void A_repair_gives_up_a_zone_that_has_no_node_left_and_ignores_quiet_hours()
    {
        var cluster = new PlacedCluster("abca", 4, InTurns(3)).Silence(3, 400)
            .Policy(policy => policy with { QuietHours = [new QuietWindow(0, 1439)] });

        cluster.Settle();

        Assert.Equal([4, 4, 0, 4], cluster.Held);
        Assert.Empty(PlacementHealth.Of(cluster.Snapshot).ZoneViolations);
    }

    [Fact]
    public void Pins_and_vetoes_hold_a_repair_back_and_a_failed_one_is_retried_after_a_growing_pause()
    {
        var cluster = new PlacedCluster("aaaa", 3, _ => [1, 2, 4]).Silence(4, 400)
            .Policy(policy => policy with { PinnedShards = [1] });
        cluster.Snapshot = cluster.Snapshot with { VetoedShards = [new ShardId(2)] };
        var failed = new FinishedMove(new ShardId(3), new NodeId(4), new NodeId(3), MoveKind.ReplicaMove, cluster.NowMs)
        {
            Succeeded = false,
            Cause = MoveCause.Repair,
        };
        cluster.Finish(failed);
        cluster.Finish(failed);

        cluster.NowMs += 3000;
        Assert.Equal(
            [RejectionReason.ShardPinned, RejectionReason.Vetoed, RejectionReason.RetryingLater],
            cluster.Decide().Refusals.Select(refusal => refusal.Reason));
        cluster.NowMs += 1000;
        Assert.Equal(3, Assert.Single(cluster.Decide().Recommendations).Shard.Value);
    }

    [Fact]
    public void The_replica_count_is_raised_and_lowered_without_any_other_copy()
    {
        var cluster = new PlacedCluster("aabbcc", 48, shard => [1 + (shard % 2), 3 + (shard / 2 % 2), 5 + (shard % 2)]);
        cluster.Settle();

        cluster.Snapshot = cluster.Snapshot with { ReplicaCount = 5 };
        Assert.Equal(96, cluster.Settle().Count(row => row.Kind.CopiesData()));
        Assert.All(cluster.Held, held => Assert.InRange(held, 39, 41));
        cluster.Snapshot = cluster.Snapshot with { ReplicaCount = 3 };
        Assert.Equal(96, cluster.Settle().Count(row => row.Kind == MoveKind.RemoveReplica));

        Assert.All(cluster.Snapshot.Shards, shard => Assert.Equal(
            [0, 1, 2], shard.Replicas.Select(replica => (replica.Node.Value - 1) / 2).Order()));
        Assert.All(cluster.Held, held => Assert.InRange(held, 23, 25));
        Assert.All(cluster.Led, led => Assert.InRange(led, 7, 9));
    }

    [Fact]
    public void A_single_node_gains_replicas_as_far_as_there_are_nodes()
    {
        var alone = new PlacedCluster("a", 6, _ => [1]);
        var grown = new PlacedCluster("aaa", 6, _ => [1]);
        Assert.Empty(PlacementHealth.Of(alone.Snapshot).UnderReplicated);
        Assert.Equal(6, PlacementHealth.Of(grown.Snapshot).UnderReplicated.Length);

        grown.Settle();

        Assert.Empty(alone.Settle());
        Assert.Equal([6, 6, 6], grown.Held);
        Assert.Equal([2, 2, 2], grown.Led);
    }

    [Fact]
    public void A_surplus_replica_on_a_lost_node_goes_first_and_no_live_one_goes_while_a_node_is_away()
    {
        var cluster = new PlacedCluster("abcc", 1, _ => [1, 2, 3, 4]).Silence(2, 20);
        Assert.Empty(cluster.Settle());

        var row = Assert.Single(cluster.Silence(2, 400).Settle());

        Assert.Equal((MoveKind.RemoveReplica, 2, 1), (row.Kind, row.From.Value, row.To.Value));
    }

    [Fact]
    public void Crowded_zones_are_reported_and_spread_with_one_copy_for_each_shard()
    {
        var cluster = new PlacedCluster("aabbcc", 12, InTurns(6));
        Assert.Equal(12, PlacementHealth.Of(cluster.Snapshot).ZoneViolations.Length);

        var rows = cluster.Settle();

        Assert.Equal(12, rows.Count(row => row.Cause == MoveCause.ZoneSpread));
        Assert.Empty(PlacementHealth.Of(cluster.Snapshot).ZoneViolations);
        Assert.Equal([6, 6, 6, 6, 6, 6], cluster.Held);
    }

    [Fact]
    public void A_node_in_maintenance_hands_over_its_leaderships_in_every_mode_and_gets_them_back_afterwards()
    {
        var cluster = new PlacedCluster("aaa", 48, InTurns(3)).Node(1, node => node with { InMaintenance = true })
            .Policy(policy => policy with { Mode = BalancerMode.Off, Execution = ExecutionMode.Advise });

        Assert.All(cluster.Settle(), row => Assert.Equal(MoveCause.Maintenance, row.Cause));
        Assert.Equal([0, 24, 24], cluster.Led);
        Assert.Empty(cluster.Policy(_ => BalancingPolicy.Default).Settle());
        cluster.Node(1, node => node with { InMaintenance = false }).Settle();

        Assert.Equal([16, 16, 16], cluster.Led);
    }

    [Fact]
    public void Nothing_but_drains_is_proposed_while_the_balancer_is_off_or_older_nodes_are_members()
    {
        var cluster = new PlacedCluster("aaaaaa", 12, shard => [1, 2, 3 + (shard % 2)]).Silence(3, 400)
            .Node(4, node => node with { State = NodeState.Draining, IsLeaving = true });
        ClusterSnapshot[] snapshots =
        [
            cluster.Snapshot with { MaintainsPlacement = false },
            cluster.Snapshot with { Policy = new BalancingPolicy { Mode = BalancerMode.Off } },
        ];

        Assert.All(snapshots, snapshot => Assert.Equal(
            [MoveCause.Drain, MoveCause.Drain],
            Planner.Decide(snapshot, cluster.NowMs, 1).Recommendations.Select(row => row.Cause)));
    }

    [Theory]
    [InlineData(ExecutionMode.Automatic, MoveCause.Repair)]
    [InlineData(ExecutionMode.Approve, MoveCause.Drain)]
    public void A_repair_comes_before_a_drain_unless_it_has_to_wait_for_a_person(ExecutionMode mode, MoveCause first)
    {
        var cluster = new PlacedCluster("aaaaa", 2, shard => [1, 2, 3 + shard]).Silence(3, 400)
            .Node(4, node => node with { State = NodeState.Draining, IsLeaving = true })
            .Policy(policy => policy with { Execution = mode, Limits = new MoveLimits { ReplicaMovesMax = 1 } });

        Assert.Equal(first, Assert.Single(cluster.Decide().Recommendations, row => row.Kind.CopiesData()).Cause);
    }
}
