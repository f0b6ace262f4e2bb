using Xunit;

namespace ShardStore.Balancer.Tests;

/// <summary>No answer of the planner breaks a hard rule. Each case is a seed; a failure names it.</summary>
public class PlannerRuleTests
{
    private const int Cases = 400;

    public static readonly TheoryData<BalancerMode> Modes = [BalancerMode.Predictive, BalancerMode.Reactive];

    [Theory, MemberData(nameof(Modes))]
    public void No_list_of_rows_breaks_a_rule_that_the_snapshot_and_the_policy_imply(BalancerMode mode)
    {
        var (swaps, kinds) = (0, new Dictionary<(MoveKind, bool), int>());
        for (var seed = 0; seed < Cases; seed++)
        {
            var snapshot = RuledCluster.Draw(seed, mode);
            var rows = Decide(snapshot).Recommendations;
            var broken = RuleChecks.Broken(snapshot, rows);
            Assert.True(broken.Count == 0, $"{mode}, seed {seed}: {string.Join(", ", broken)} by {Print(rows)}");
            foreach (var row in rows)
            {
                var kind = (row.Kind, row.Cause == MoveCause.Drain);
                kinds[kind] = kinds.GetValueOrDefault(kind) + 1;
                swaps += row.IsReturn ? 1 : 0;
            }
        }
        Assert.True(kinds.Count == 3 && kinds.Values.Min() > 20, $"too few were checked: {string.Join(", ", kinds)}");
        Assert.True(swaps > 20, $"only {swaps} swaps were checked");
    }

    [Fact]
    public void The_checks_see_every_rule_broken_by_some_move_that_could_have_been_proposed()
    {
        var seen = new HashSet<RejectionReason>();
        for (var seed = 0; seed < Cases / 4; seed++)
        {
            var snapshot = RuledCluster.Draw(seed, BalancerMode.Predictive);
            var rows = AllMoves(snapshot).ToList();
            foreach (var row in rows)
                seen.UnionWith(RuleChecks.Broken(snapshot, [row]));
            seen.UnionWith(RuleChecks.Broken(snapshot, rows));
        }
        Assert.Equal(RuleChecks.Known.Order(), seen.Order());
    }

    [Fact]
    public void Every_rule_of_the_planner_speaks_somewhere()
    {
        var spoken = Filling.Decide().Rejections.Select(count => count.Reason).ToHashSet();
        for (var seed = 0; seed < Cases; seed++)
        {
            var mode = seed % 2 == 0 ? BalancerMode.Predictive : BalancerMode.Reactive;
            var decision = Decide(RuledCluster.Draw(seed, mode));
            spoken.UnionWith(decision.Rejections.Select(count => count.Reason));
        }
        // A holder is not even looked at as a target, one is given to alternatives of a row only, and the rest is only
        // read from records. PlacementPlannerTests and EvennessTests have the rules that only placement moves meet,
        // SlowDiskTests the one for slow disks, and DistanceTests and TopologyPolicyTests those for zones.
        var silent = Enum.GetValues<RejectionReason>().Except(
        [
            RejectionReason.None, RejectionReason.TargetHoldsReplica, RejectionReason.LessUseful,
            RejectionReason.TargetIsSource, RejectionReason.OneShardIsTheLoad, RejectionReason.BelowFloor,
            RejectionReason.GapTooSmall, RejectionReason.BelowUrgency, RejectionReason.TargetDiskSlow,
            RejectionReason.OutsideLeaderZones, RejectionReason.OutsideReplicaRegions, RejectionReason.TooDistant,
            RejectionReason.NoFreeNode, RejectionReason.RetryingLater, RejectionReason.BusierThanUsual,
        ]).Except(spoken);
        Assert.Empty(silent);
    }

    /// <summary>Nodes that look empty now, and will not be in some minutes.</summary>
    private static TestCluster Filling
    {
        get
        {
            var cluster = new TestCluster().AddNodes(3);
            for (var shard = 0; shard < 5; shard++)
                cluster.AddShard(0.15, [1, 2, 3], TestCluster.Flat(0.15, sigmaCores: 0.02));
            return cluster.AddShard(0.3, [2, 1, 3], TestCluster.Curve(step => step == 1 ? 0.3 : 0.7))
                .AddShard(0.3, [3, 1, 2], TestCluster.Curve(step => step == 1 ? 0.3 : 0.7));
        }
    }

    [Fact]
    public void A_node_whose_own_peak_is_coming_takes_nothing_against_a_mere_chance()
    {
        var decision = Filling.Decide();
        Assert.InRange(decision.Outlooks[0].Probability, 0.1, 0.9);
        Assert.Empty(decision.Recommendations);
    }

    /// <summary>With one row a decision its outlooks are what the row was chosen by.</summary>
    [Fact]
    public void A_move_relieves_its_source_as_expected_and_leaves_its_target_no_worse_off_than_its_source()
    {
        var moves = 0;
        for (var seed = 0; seed < Cases; seed++)
        {
            var snapshot = RuledCluster.Draw(seed, BalancerMode.Predictive);
            snapshot = snapshot with
            {
                Nodes = [.. snapshot.Nodes.Select(node => node with
                {
                    State = node.State == NodeState.Down ? NodeState.Down : NodeState.Active,
                    IsLeaving = false,
                })],
                Policy = snapshot.Policy with { Limits = snapshot.Policy.Limits with { RowsMax = 1 } },
            };
            var decision = Decide(snapshot);
            foreach (var row in decision.Recommendations)
            {
                CheckLoad(snapshot, decision, row, $"seed {seed}: {row.Explanation}");
                moves++;
            }
        }
        Assert.True(moves > 50, $"only {moves} moves were checked");
    }

    private static void CheckLoad(ClusterSnapshot snapshot, Decision decision, Recommendation row, string why)
    {
        var (source, then) = (Outlook(decision, row.From), Then(snapshot, row));
        var (relieved, filled) = (Outlook(then, row.From), Outlook(then, row.To));
        // A step that makes room is measured by the node that its chain relieves, which its explanation names first.
        var isPreparing = row.Expected.HorizonMs == row.Expected.DecidedMs;
        var avoided = isPreparing ? row.Gain.OverloadSecondsAvoided : source.ExcessSeconds - relieved.ExcessSeconds;
        Assert.True(avoided > 0, why);
        source = isPreparing ? Outlook(decision, new(int.Parse(row.Explanation.Split(' ')[1]))) : source;
        Assert.Equal(row.Expected.Source.ChanceWith, relieved.Probability, 1e-6);
        Assert.Equal(row.Expected.Target.ChanceWith, filled.Probability, 1e-6);
        if (row is { Kind: MoveKind.LeaderTransfer, ExecuteAtMs: TestCluster.NowMs })
            Assert.True(filled.CurrentFraction <= Math.Max(source.Threshold, source.CurrentFraction) + 0.001, why);
    }

    /// <summary>The same cluster with the row under way, which the planner counts as done.</summary>
    private static Decision Then(ClusterSnapshot snapshot, Recommendation row) => Decide(snapshot with
    {
        InFlight = [.. snapshot.InFlight, new MoveInFlight(row.Shard, row.From, row.To, row.Kind, TestCluster.NowMs)],
    });

    private static OverloadOutlook Outlook(Decision decision, NodeId id) =>
        decision.Outlooks.Single(outlook => outlook.Node == id);

    private static Decision Decide(ClusterSnapshot snapshot) => Planner.Decide(snapshot, TestCluster.NowMs, 7);

    private static string Print(IEnumerable<Recommendation> rows) => string.Join(
        "; ", rows.Select(row => $"{row.Kind} {row.Shard} {row.From}>{row.To} at {row.ExecuteAtMs} ({row.Cause})"));

    private static IEnumerable<Recommendation> AllMoves(ClusterSnapshot snapshot) =>
        from shard in snapshot.Shards
        from holder in shard.Replicas
        from target in snapshot.Nodes
        where target.Id != holder.Node
        from kind in holder.Node == shard.Leader
            ? new[] { MoveKind.LeaderTransfer, MoveKind.ReplicaMove } : [MoveKind.ReplicaMove]
        select new Recommendation
        {
            Shard = shard.Id,
            From = holder.Node,
            To = target.Id,
            Kind = kind,
            Cause = MoveCause.ForecastOverload,
            DeadlineMs = TestCluster.NowMs + 1_800_000,
            ExecuteAtMs = TestCluster.NowMs,
            ExpiresMs = TestCluster.NowMs + 60_000,
            Urgency = default,
            Cost = default,
            Impact = default,
            PolicyVersion = 0,
            Strategy = "any",
            Explanation = "",
        };
}
