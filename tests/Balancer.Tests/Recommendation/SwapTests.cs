using Xunit;

namespace ShardStore.Balancer.Tests;

/// <summary>Two leaderships that change places, where each shard alone is too large to go.</summary>
public class SwapTests
{
    private static readonly NodeId Hot = new(1);
    private static readonly NodeId Empty = new(2);

    /// <summary>Node 1 leads two shards of 0.44 and is over; no other has room for either.
    /// Shards 3 and 4 of 0.3 and 0.26 are led by node 2, 5 and 6 of 0.36 by node 3.</summary>
    private static TestCluster Coarse() => new TestCluster().AddNodes(3)
        .AddShard(0.44, [1, 2, 3]).AddShard(0.44, [1, 2, 3])
        .AddShard(0.3, [2, 3, 1]).AddShard(0.26, [2, 3, 1])
        .AddShard(0.36, [3, 1, 2]).AddShard(0.36, [3, 1, 2]);

    [Fact]
    public void Where_every_transfer_is_too_large_two_leaderships_change_places()
    {
        var decision = Coarse().Decide();

        var (away, back) = Halves(decision);
        Assert.Equal((Hot, Empty, MoveKind.LeaderTransfer), (away.From, away.To, away.Kind));
        Assert.Equal((Empty, Hot, MoveKind.LeaderTransfer), (back.From, back.To, back.Kind));
        Assert.Equal(new ShardId(3), back.Shard);
        Assert.Equal((away.Urgency, away.ExecuteAtMs, away.ExpiresMs, away.DeadlineMs, away.Explanation),
            (back.Urgency, back.ExecuteAtMs, back.ExpiresMs, back.DeadlineMs, back.Explanation));
        Assert.Contains(
            $"shard {away.Shard} to node 2, in exchange for that of the less busy shard 3, lowers", away.Explanation);
        // 0.88 − 0.44 + 0.3, and 0.56 + 0.14.
        Assert.Equal(0.74, away.Expected.Source.PeakWith, 0.03);
        Assert.Equal(0.70, away.Expected.Target.PeakWith, 0.03);
        Assert.Contains(decision.Rejections, count => count.Reason == RejectionReason.TargetWouldBreach);
    }

    /// <summary>Node 1 leads two shards of 0.44 and has nothing of what others lead; nobody has room for either.
    /// </summary>
    private static TestCluster Apart() => new TestCluster().AddNodes(5)
        .AddShard(0.44, [1, 2, 3]).AddShard(0.44, [1, 2, 3])
        .AddShard(0.3, [2, 4, 5]).AddShard(0.26, [2, 4, 5])
        .AddShard(0.36, [3, 4, 5]).AddShard(0.36, [3, 4, 5])
        .AddShard(0.36, [4, 5, 2]).AddShard(0.36, [4, 5, 2])
        .AddShard(0.36, [5, 2, 3]).AddShard(0.36, [5, 2, 3]);

    [Fact]
    public void Where_a_node_holds_nothing_that_could_come_back_a_shard_is_sent_to_it()
    {
        var (away, back) = Halves(Apart().Decide());

        Assert.Equal((Hot, Empty, MoveKind.LeaderTransfer), (away.From, away.To, away.Kind));
        Assert.Equal((Empty, Hot, MoveKind.ReplicaMove), (back.From, back.To, back.Kind));
        Assert.Equal((away.ExecuteAtMs, away.DeadlineMs), (back.ExecuteAtMs, back.DeadlineMs));
        Assert.True(away.Cost.WireBytes == 0 && back.Expected.WireBytes > 0, away.Explanation);
        Assert.Contains($"for a replica of the less busy shard {back.Shard}, lowers", away.Explanation);
        KeptProposal[] kept =
        [
            new(new ShardId(2), Hot, Empty, MoveKind.LeaderTransfer, IsApproved: true) { SwappedFor = new ShardId(3) },
            new(new ShardId(3), Empty, Hot, MoveKind.ReplicaMove, IsApproved: true) { SwappedFor = new ShardId(2) },
        ];
        var again = Halves(Planner.Decide(Apart().Snapshot() with { Kept = [.. kept] }, TestCluster.NowMs, 1));
        Assert.Equal((2, 3), (again.Away.Shard.Value, again.Back.Shard.Value));
    }

    [Theory]
    [InlineData(0.86, true)]
    [InlineData(0.98, false)]
    public void Against_a_mere_chance_no_shard_is_sent_in_exchange(double threshold, bool isSent)
    {
        // At 0.88 of the node.
        var cluster = Apart().ChangeShard(1, shard => shard with { Forecast = TestCluster.Flat(0.44, 0.05) })
            .ChangeShard(2, shard => shard with { Forecast = TestCluster.Flat(0.44, 0.05) });
        cluster.Policy = cluster.Policy with { Triggers = new TriggerRules { Threshold = threshold } };

        Assert.Equal(isSent, cluster.Decide().Recommendations.Any(row => row.Kind == MoveKind.ReplicaMove));
    }

    [Fact]
    public void A_shard_that_may_go_alone_goes_alone()
    {
        var cluster = new TestCluster().AddNodes(3)
            .AddShard(0.38, [1, 2, 3]).AddShard(0.38, [1, 2, 3]).AddShard(0.12, [1, 2, 3])
            .AddShard(0.3, [2, 3, 1]).AddShard(0.26, [2, 3, 1]).AddShard(0.72, [3, 1, 2]);

        var row = Assert.Single(cluster.Decide().Recommendations);

        Assert.Equal((new ShardId(3), null), (row.Shard, row.SwappedFor));
    }

    /// <summary>With both shards of node 2 forbidden nothing may come back, and node 3 is no better: its shards are too
    /// much alike those of node 1.</summary>
    [Theory]
    [InlineData(RejectionReason.ShardPinned)]
    [InlineData(RejectionReason.Vetoed)]
    [InlineData(RejectionReason.CoolingDown)]
    [InlineData(RejectionReason.WouldReverse)]
    [InlineData(RejectionReason.SourceSettling)]
    [InlineData(RejectionReason.AlreadyMoving)]
    [InlineData(RejectionReason.TargetIsNoVoter)]
    [InlineData(RejectionReason.ClusterMovesAtLimit)]
    public void What_comes_back_keeps_the_rules_of_a_move_of_its_own(RejectionReason rule)
    {
        var cluster = Coarse();
        var snapshot = cluster.Snapshot();
        Assert.Equal(2, Planner.Decide(snapshot, TestCluster.NowMs, 1).Recommendations.Length);
        ShardId[] returns = [new(3), new(4)];
        FinishedMove Ended(ShardId shard, NodeId to, double secondsAgo) => new(
            shard, Hot, to, MoveKind.LeaderTransfer, TestCluster.NowMs - (long)(1000 * secondsAgo));
        var limits = snapshot.Policy.Limits;
        snapshot = rule switch
        {
            RejectionReason.ShardPinned => snapshot with
            {
                Policy = snapshot.Policy with { PinnedShards = [3, 4] },
            },
            RejectionReason.Vetoed => snapshot with { VetoedShards = [.. returns] },
            RejectionReason.CoolingDown => snapshot with
            {
                RecentMoves = [.. returns.Select(shard => Ended(shard, new NodeId(3), 100))],
            },
            RejectionReason.WouldReverse => snapshot with
            {
                RecentMoves = [.. returns.Select(shard => Ended(shard, Empty, 500))],
            },
            RejectionReason.SourceSettling => snapshot with
            {
                RecentMoves = [new FinishedMove(
                    new ShardId(5), Empty, new NodeId(3), MoveKind.LeaderTransfer, TestCluster.NowMs - 10_000)],
            },
            RejectionReason.AlreadyMoving => snapshot with
            {
                InFlight = [.. returns.Select(shard => new MoveInFlight(
                    shard, new NodeId(3), Empty, MoveKind.LeaderTransfer, TestCluster.NowMs))],
            },
            RejectionReason.TargetIsNoVoter => snapshot with
            {
                Shards = [.. snapshot.Shards.Select(shard => returns.Contains(shard.Id)
                    ? shard with { Replicas = shard.Replicas.SetItem(2, new ShardReplica(Hot, IsVoter: false)) }
                    : shard)],
            },
            _ => snapshot with
            {
                Policy = snapshot.Policy with { Limits = limits with { LeaderTransfersMax = 1 } },
            },
        };

        var rows = Planner.Decide(snapshot, TestCluster.NowMs, 1).Recommendations;

        Assert.DoesNotContain(rows, row => returns.Contains(row.Shard));
    }

    [Fact]
    public void A_target_that_is_about_to_breach_takes_no_part_in_a_swap()
    {
        var cluster = Coarse().ChangeShard(4, shard => shard with
        {
            Forecast = TestCluster.Curve(step => step == 1 ? 0.26 : 0.9) with { AgeSeconds = 150 },
        });

        Assert.DoesNotContain(cluster.Decide().Recommendations, row => row.To == Empty && row.From == Hot);
    }

    [Fact]
    public void A_swap_whose_returned_shard_grows_later_does_not_blame_an_idle_resource()
    {
        var cluster = Coarse()
            .ChangeNode(1, node => node with { Capacity = node.Capacity with { MemoryBytes = 1e12 } })
            .ChangeShard(3, shard => shard with { Forecast = TestCluster.Curve(step => step < 4 ? 0.3 : 0.7) })
            .ChangeShard(4, shard => shard with { Forecast = TestCluster.Curve(step => step < 4 ? 0.26 : 0.7) });

        var rows = cluster.Decide().Recommendations;

        Assert.Contains(rows, row => row.SwappedFor is not null);
        Assert.All(rows, row => Assert.Equal(Resource.Cpu, row.Expected.Resource));
    }

    /// <summary>Shards 1 and 2 are alike, and so the first of them is chosen.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_swap_that_was_proposed_before_stays(bool isApproved)
    {
        Assert.Equal(new ShardId(1), Halves(Coarse().Decide()).Away.Shard);
        KeptProposal[] kept =
        [
            new(new ShardId(2), Hot, Empty, MoveKind.LeaderTransfer, isApproved) { SwappedFor = new ShardId(3) },
            new(new ShardId(3), Empty, Hot, MoveKind.LeaderTransfer, isApproved) { SwappedFor = new ShardId(2) },
        ];

        var decision = Planner.Decide(Coarse().Snapshot() with { Kept = [.. kept] }, TestCluster.NowMs, 1);

        Assert.Equal(new ShardId(2), Halves(decision).Away.Shard);
        // One shard that could go alone by now is better than what nobody has asked for, and no match for a promise.
        var withSmall = Coarse().AddShard(0.08, [1, 2, 3]).Snapshot() with { Kept = [.. kept] };
        var first = Planner.Decide(withSmall, TestCluster.NowMs, 1).Recommendations[0];
        Assert.NotNull(first.SwappedFor);
    }

    [Fact]
    public void Half_of_a_swap_that_was_approved_does_not_go_alone()
    {
        // Shard 3 could go alone by now, and other rows are as good.
        var snapshot = new TestCluster().AddNodes(3).AddShard(0.3, [1, 2, 3]).AddShard(0.3, [1, 2, 3])
            .AddShard(0.3, [1, 2, 3]).AddShard(0.3, [1, 2, 3]).AddShard(0.05, [2, 3, 1]).Snapshot();
        var kept = new KeptProposal(new ShardId(3), Hot, Empty, MoveKind.LeaderTransfer, IsApproved: true);
        IEnumerable<ShardId> To(KeptProposal what) => Planner.Decide(
            snapshot with { Kept = [what] }, TestCluster.NowMs, 1).Recommendations.Select(row => row.Shard);

        Assert.Contains(kept.Shard, To(kept));
        Assert.DoesNotContain(kept.Shard, To(kept with { SwappedFor = new ShardId(99) }));
    }

    [Fact]
    public void After_a_swap_the_source_is_relieved_as_was_expected_and_its_partner_is_no_fuller_than_it_was()
    {
        var swaps = 0;
        for (var seed = 0; seed < 400; seed++)
        {
            var drawn = CoarseCluster.Draw(seed, BalancerMode.Predictive);
            var limits = drawn.Policy.Limits with { RowsMax = 2 };
            var snapshot = drawn with
            {
                InFlight = [],
                Policy = drawn.Policy with { Limits = limits },
            };
            var decision = Planner.Decide(snapshot, TestCluster.NowMs, 1);
            if (decision.Recommendations.FirstOrDefault(row => row.IsReturn) is not { } back
                || back.ExecuteAtMs > TestCluster.NowMs || back.Kind == MoveKind.ReplicaMove)
                continue;
            swaps++;
            var why = $"seed {seed}: {back.Explanation}";
            Assert.True(decision.Recommendations.Length == 2, why);
            var then = Planner.Decide(snapshot with
            {
                InFlight = [.. decision.Recommendations.Select(
                    row => new MoveInFlight(row.Shard, row.From, row.To, row.Kind, TestCluster.NowMs))],
            }, TestCluster.NowMs, 1);
            OverloadOutlook Of(Decision of, NodeId node) => of.Outlooks.Single(outlook => outlook.Node == node);
            var (source, relieved, filled) = (Of(decision, back.To), Of(then, back.To), Of(then, back.From));
            Assert.True(relieved.CurrentFraction < source.CurrentFraction, why);
            Assert.True(filled.CurrentFraction <= Math.Max(0.8, source.CurrentFraction) + 0.001, why);
            Assert.Equal(back.Expected.Source.ChanceWith, relieved.Probability, 1e-6);
            Assert.Equal(back.Expected.Target.ChanceWith, filled.Probability, 1e-6);
        }
        Assert.True(swaps > 40, $"only {swaps} swaps were checked");
    }

    private static (Recommendation Away, Recommendation Back) Halves(Decision decision)
    {
        Assert.Equal(2, decision.Recommendations.Length);
        var away = decision.Recommendations.Single(row => !row.IsReturn);
        var back = decision.Recommendations.Single(row => row.IsReturn);
        Assert.Equal((back.Shard, away.Shard), (away.SwappedFor!.Value, back.SwappedFor!.Value));
        return (away, back);
    }
}
