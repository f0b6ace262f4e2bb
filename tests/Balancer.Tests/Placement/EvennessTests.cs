using Xunit;
using static ShardStore.Balancer.Tests.Placement.PlacedCluster;

namespace ShardStore.Balancer.Tests.Placement;

/// <summary>Evening out leaders, replicas and bytes, and what it gives way to.</summary>
public class EvennessTests
{
    private static readonly NodeId s_first = new(1);

    [Fact]
    public void Leaderships_return_after_every_step_of_a_rolling_restart_without_a_copy()
    {
        var cluster = new PlacedCluster("aaa", 48, InTurns(3));
        for (var id = 1; id <= 3; id++)
        {
            var away = cluster.Silence(id, 15).Settle();
            var back = cluster.Node(id, node => node with { State = NodeState.Active, SilentSeconds = 0 }).Settle();

            Assert.Equal([16, 16, 16], cluster.Led);
            Assert.Equal(16, back.Count);
            Assert.All(away.Concat(back), row => Assert.Equal(MoveCause.EvenLeaders, row.Cause));
        }
        Assert.Empty(ThrashRule.Find(cluster.Snapshot.RecentMoves, cluster.NowMs));
    }

    [Fact]
    public void A_leadership_reaches_a_node_that_shares_no_shard_with_the_fullest_one_through_a_third()
    {
        int[][] holders = [[1, 4, 5], [2, 1, 3], [2, 3, 4], [3, 1, 5], [4, 2, 5]];
        var cluster = new PlacedCluster("aaaaa", holders.Length, shard => holders[shard]);
        Assert.Equal([1, 2, 1, 1, 0], cluster.Led);

        var moves = cluster.Settle();

        Assert.Equal([1, 1, 1, 1, 1], cluster.Led);
        Assert.Equal([MoveCause.EvenLeaders, MoveCause.EvenLeaders], moves.Select(row => row.Cause));
    }

    [Fact]
    public void A_cluster_grows_from_three_nodes_to_six_and_back_with_the_fewest_copies()
    {
        var cluster = new PlacedCluster("aaaaaa", 48, InTurns(3)).Shards(shard => shard with { SizeBytes = 0 });
        Assert.True(PlacementHealth.Of(cluster.Snapshot).Replicas.IsBeyondTolerance);

        Assert.InRange(cluster.Settle().Count(row => row.Kind.CopiesData()), 69, 72);
        Assert.All(cluster.Held, held => Assert.InRange(held, 23, 25));
        Assert.All(cluster.Led, led => Assert.InRange(led, 7, 9));
        Assert.False(PlacementHealth.Of(cluster.Snapshot).Replicas.IsBeyondTolerance);
        var leaving = cluster.Held[3..].Sum();
        for (var id = 4; id <= 6; id++)
            cluster.Node(id, node => node with { State = NodeState.Draining, IsLeaving = true });

        Assert.Equal(leaving, cluster.Settle().Count(row => row.Kind.CopiesData()));
        Assert.Equal([16, 16, 16, 0, 0, 0], cluster.Led);
    }

    [Fact]
    public void Shares_follow_capacity_as_far_as_the_zones_allow()
    {
        var cluster = new PlacedCluster("abcc", 48, InTurns(3)).Node(4, node => node with { CapacityCores = 3 });

        cluster.Settle();

        Assert.Equal([48, 48], cluster.Held[..2]);
        Assert.InRange(cluster.Held[3], 35, 37);
        Assert.InRange(cluster.Led[3], 23, 25);
        Assert.False(PlacementHealth.Of(cluster.Snapshot).Replicas.IsBeyondTolerance);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Bytes_are_evened_out_once_all_sizes_are_known(bool hasAllSizes)
    {
        var cluster = new PlacedCluster("aaaaaa", 48, shard => [.. InTurns(3)(shard / 2).Select(
                node => node + (3 * (shard % 2)))])
            .Shards(shard => shard with { SizeBytes = shard.Id.Value % 2 == 0 ? 1_000_000_000 : 1_000_000 });
        cluster.Snapshot = cluster.Snapshot with { HasAllSizes = hasAllSizes };
        Assert.Equal(hasAllSizes, PlacementHealth.Of(cluster.Snapshot).Bytes.IsBeyondTolerance);

        Assert.Equal(hasAllSizes, cluster.Settle().Exists(row => row.Cause == MoveCause.EvenBytes));

        var health = PlacementHealth.Of(cluster.Snapshot);
        Assert.False(health.Bytes.IsBeyondTolerance || health.Replicas.IsBeyondTolerance, $"{health}");
    }

    [Theory]
    [InlineData(null)]
    [InlineData(MoveCause.ForecastOverload)]
    public void Deliberate_moves_are_neither_undone_nor_made_up_for_even_when_the_history_is_gone(MoveCause? cause)
    {
        var cluster = new PlacedCluster("aaaa", 48, InTurns(4));
        foreach (var shard in cluster.Snapshot.Shards.Where(shard => Holds(shard, s_first)))
        {
            var (to, kind) = shard.Leader == s_first
                ? (shard.Replicas[1].Node, MoveKind.LeaderTransfer)
                : (cluster.Snapshot.Nodes.First(node => !Holds(shard, node.Id)).Id, MoveKind.ReplicaMove);
            cluster.Finish(new FinishedMove(shard.Id, s_first, to, kind, cluster.NowMs) { Cause = cause });
        }
        cluster.Snapshot = cluster.Snapshot with { RecentMoves = [] };

        Assert.Equal((0, 12), (cluster.Led[0], cluster.Held[0]));
        Assert.Empty(cluster.Settle());
        Assert.False(PlacementHealth.Of(cluster.Snapshot).Leaders.IsBeyondTolerance);
    }

    [Fact]
    public void Deliberate_moves_that_made_the_nodes_even_are_no_reason_for_more()
    {
        var cluster = new PlacedCluster("aaa", 48, _ => [1, 2, 3]);
        foreach (var shard in cluster.Snapshot.Shards.Skip(16))
        {
            var to = new NodeId(2 + (shard.Id.Value % 2));
            cluster.Finish(new FinishedMove(shard.Id, s_first, to, MoveKind.LeaderTransfer, cluster.NowMs));
        }

        Assert.Empty(cluster.Settle());
        Assert.Equal(0, PlacementHealth.Of(cluster.Snapshot).Leaders.Ratio, 3);
    }

    [Fact]
    public void A_move_of_an_operator_that_is_still_running_is_not_made_up_for()
    {
        var cluster = new PlacedCluster("aaa", 6, InTurns(3));
        cluster.Snapshot = cluster.Snapshot with
        {
            InFlight = [.. cluster.Snapshot.Shards.Where(shard => shard.Leader == s_first).Select(
                shard => new MoveInFlight(shard.Id, s_first, new NodeId(2), MoveKind.LeaderTransfer, cluster.NowMs))],
        };

        Assert.Empty(cluster.Decide().Recommendations);
    }

    [Fact]
    public void No_leadership_goes_to_a_node_that_it_would_overload_later_or_that_has_stopped_reporting()
    {
        var cluster = new PlacedCluster("aaa", 7, shard => shard == 0 ? [2, 1, 3] : [1, 2, 3])
            .Shards(shard => shard with
            {
                Forecast = shard.Id.Value == 1 ? TestCluster.Ramp(0.001, 0.75) : TestCluster.Ramp(0.001, 0.1),
            })
            .Node(3, node => node with { SilentSeconds = 5 });

        var decision = cluster.Decide();

        Assert.Empty(decision.Recommendations);
        Assert.Contains(decision.Rejections, count => count.Reason == RejectionReason.TargetWouldBreach);
    }

    [Fact]
    public void Copies_wait_for_the_end_of_quiet_hours_and_for_a_node_that_may_come_back()
    {
        var quiet = new PlacedCluster("aaaa", 12, InTurns(3))
            .Policy(policy => policy with { QuietHours = [new QuietWindow(0, 1439)] });
        var away = new PlacedCluster("aaaaa", 12, InTurns(3))
            .Shards(shard => shard.Id.Value > 1 ? shard : shard with
            {
                Replicas = shard.Replicas.SetItem(2, new ShardReplica(new NodeId(5), IsVoter: true)),
            })
            .Silence(5, 20);

        Assert.DoesNotContain(quiet.Settle().Concat(away.Settle()), row => row.Kind.CopiesData());
    }

    [Fact]
    public void A_long_copy_waits_until_its_shard_has_less_traffic()
    {
        var cluster = new PlacedCluster("aaaa", 12, InTurns(3)).Shards(shard => shard with
        {
            SizeBytes = 10_000_000_000,
            Demand = new ShardDemand(0.05 / TestCluster.CoresPerOp, 0, 0),
            Forecast = TestCluster.Ramp(0.05, 0.005),
        });
        Assert.Empty(cluster.Decide().Recommendations);
        Assert.Contains(cluster.Decide().Rejections, count => count.Reason == RejectionReason.BusierThanUsual);

        cluster.Shards(shard => shard with { Forecast = TestCluster.Flat(0.05) });

        Assert.NotEmpty(cluster.Decide().Recommendations);
    }

    [Fact]
    public void Proposals_that_wait_for_approval_stay_the_same_and_explain_themselves()
    {
        var cluster = new PlacedCluster("aaa", 48, _ => [1, 2, 3])
            .Policy(policy => policy with { Execution = ExecutionMode.Approve });
        var rows = cluster.Decide().Recommendations;
        cluster.Snapshot = cluster.Snapshot with
        {
            Kept = [.. rows.Select(row => new KeptProposal(row.Shard, row.From, row.To, row.Kind, IsApproved: false))],
        };

        cluster.Shards(shard => shard with { Demand = new ShardDemand(shard.Id.Value, 0, 0) });

        Assert.Equal(
            rows.Select(row => (row.Shard, row.To)).Order(),
            cluster.Decide(seed: 2).Recommendations.Select(row => (row.Shard, row.To)).Order());
        Assert.Contains(rows, row => row.Urgency.Score > 19 && row.Explanation == "Leaders are uneven: n1 has 48 (fair "
            + "share 16) and n2 has 0 (fair share 16). The leadership of shard 1 moves to n2.");
    }
}
