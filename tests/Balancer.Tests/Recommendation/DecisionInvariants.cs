using Xunit;

namespace ShardStore.Balancer.Tests;

/// <summary>What must be true of every decision. It is derived from the snapshot, without the planner's own rules.
/// </summary>
internal sealed class DecisionInvariants(ClusterSnapshot snapshot, Decision decision)
{
    private const long NowMs = TestCluster.NowMs;

    private readonly BalancingPolicy _policy = snapshot.Policy;

    private bool IsOn => _policy.Mode != BalancerMode.Off && _policy.Weights.Availability > 0;

    public void Check()
    {
        var rows = decision.Recommendations;
        Assert.InRange(rows.Length, 0, _policy.Limits.RowsMax);
        Assert.Equal(rows.IsEmpty, decision.WhyNothing.Length > 0);
        Assert.Distinct(rows.Select(row => row.Shard));
        Assert.Equal(rows.Select(row => row.Urgency.Score).OrderDescending(), rows.Select(row => row.Urgency.Score));
        Assert.All(rows, CheckPermission);
        Assert.All(rows, CheckPlacement);
        Assert.All(rows, CheckNumbers);
        CheckLimits();
        Assert.Equal(snapshot.Nodes.Select(node => node.Id).Order(), decision.Outlooks.Select(outlook => outlook.Node));
        Assert.All(decision.Outlooks.SelectMany(outlook => outlook.Others.Prepend(outlook)), CheckOutlook);
        Assert.All(decision.Advice, advice => AssertAmounts(advice.ExcessOpsPerSecond));
        Assert.InRange(decision.Reshards.Count(proposal => proposal.StartMs <= NowMs), 0, 1);
        Assert.Distinct(decision.Reshards.SelectMany(proposal => proposal.Shards));
        Assert.All(decision.Reshards, CheckReshard);
        Assert.InRange(decision.ReadSpreads.Count(spread => spread.IsOn), 0, 1);
        Assert.All(decision.ReadSpreads, CheckSpread);
        var texts = rows.Select(row => row.Explanation).Concat(decision.Advice.Select(advice => advice.Text))
            .Concat(decision.Reshards.Select(proposal => proposal.Explanation))
            .Concat(decision.ReadSpreads.Select(spread => spread.Explanation)).Append(decision.WhyNothing);
        Assert.All(texts, text => Assert.DoesNotMatch(@"NaN|Infinity|∞| -\d", text));
    }

    /// <summary>These numbers are stored and served as JSON, which has no NaN and no infinity.</summary>
    private static void AssertAmounts(params IEnumerable<double> amounts) =>
        Assert.All(amounts, amount => Assert.InRange(amount, 0, double.MaxValue));

    private static void CheckOutlook(OverloadOutlook outlook)
    {
        Assert.InRange(outlook.Probability, 0, 1);
        AssertAmounts([outlook.CurrentFraction, outlook.PeakFraction, outlook.ExcessSeconds, .. outlook.Median]);
        AssertAmounts([outlook.UntrustedShare, .. outlook.High, .. outlook.Contributions.Select(part => part.Cores)]);
        Assert.True(double.IsFinite(outlook.BackgroundCores));
        Assert.False(outlook.BreachMsAct < NowMs || outlook.BreachMsAct > outlook.BreachMsP50, "breach times");
    }

    private static void CheckNumbers(Recommendation row)
    {
        Assert.InRange(row.ExecuteAtMs, NowMs, row.ExpiresMs - 1);
        Assert.InRange(row.Urgency.Score, 0, 100);
        AssertAmounts(row.Cost.WireBytes, row.Cost.Seconds, row.Impact.Ops, row.Impact.RelativeTraffic);
        foreach (var node in (NodeExpectation[])[row.Expected.Source, row.Expected.Target])
            AssertAmounts(node.PeakWith, node.PeakWithout, node.ChanceWith, node.ChanceWithout);
        Assert.True(double.IsFinite(
            row.Expected.SourceSharePerOp + row.Expected.TargetSharePerOp + row.Gain.OverloadSecondsAvoided));
    }

    private void CheckPermission(Recommendation row)
    {
        Assert.True(IsOn || row.Cause.IsOrder(), "the balancer is off");
        Assert.True(snapshot.MaintainsPlacement || !row.Cause.IsForPlacement(), "the placement is not maintained");
        Assert.True(row.Cause.IsOrder() || !snapshot.VetoedShards.Contains(row.Shard), "the shard is vetoed");
        AssertFree(row.Shard);
    }

    private void AssertFree(ShardId shard)
    {
        Assert.DoesNotContain(shard.Value, _policy.PinnedShards);
        Assert.DoesNotContain(shard, snapshot.Resharding);
        Assert.DoesNotContain(snapshot.InFlight, move => move.Shard == shard);
    }

    private void CheckPlacement(Recommendation row)
    {
        var shard = ShardOf(row.Shard);
        var voters = shard.Replicas.Where(replica => replica.IsVoter).Select(replica => replica.Node).ToList();
        var live = voters.Count(node => NodeOf(node).State != NodeState.Down);
        Assert.NotEqual(row.From, row.To);
        Assert.Contains(shard.Replicas, replica => replica.Node == row.From);
        Assert.Equal(!row.Kind.CopiesData(), shard.Replicas.Any(replica => replica.Node == row.To));
        if (row.Kind != MoveKind.RemoveReplica)
            Assert.True(NodeOf(row.To) is { State: NodeState.Active, IsLeaving: false, InMaintenance: false });
        if (row.Kind is MoveKind.LeaderTransfer or MoveKind.AddReplica)
            Assert.Equal(shard.Leader, row.From);
        if (row.Kind == MoveKind.LeaderTransfer)
        {
            Assert.Contains(row.To, voters);
            return;
        }
        Assert.True(!shard.Leader.IsNone && 2 * live > voters.Count, "the shard cannot change its members");
        Assert.True(
            row.Kind == MoveKind.AddReplica || live == voters.Count || NodeOf(row.From).State == NodeState.Down,
            "a live replica leaves while another one is down");
    }

    /// <summary>Proposals that wait for a person hold no place among the running moves.</summary>
    private void CheckLimits()
    {
        var due = decision.Recommendations
            .Where(row => row.ExecuteAtMs <= NowMs && _policy.Execution == ExecutionMode.Automatic)
            .Select(row => new MoveInFlight(row.Shard, row.From, row.To, row.Kind, NowMs)).ToList();
        var running = snapshot.InFlight.Where(move => snapshot.Shards.Any(shard => shard.Id == move.Shard)
            && snapshot.Nodes.Count(node => node.Id == move.From || node.Id == move.To) == 2);
        var all = due.Concat(running).ToLookup(move => move.Kind == MoveKind.LeaderTransfer);
        foreach (var move in due)
        {
            var (isTransfer, limits) = (move.Kind == MoveKind.LeaderTransfer, _policy.Limits);
            Assert.InRange(all[isTransfer].Count(), 1, isTransfer ? limits.LeaderTransfersMax : limits.ReplicaMovesMax);
            foreach (var node in isTransfer ? [] : new[] { move.From, move.To })
            {
                var touching = all[false].Count(other => other.From == node || other.To == node);
                Assert.InRange(touching, 1, limits.ReplicaMovesPerNodeMax);
            }
        }
    }

    private void CheckReshard(ReshardProposal proposal)
    {
        Assert.True(IsOn && _policy.Splits is SplitMode.Approve or SplitMode.Automatic, "splits are off");
        Assert.InRange(proposal.StartMs, NowMs + (snapshot.Resharding.IsEmpty ? 0 : 1), long.MaxValue);
        Assert.All(proposal.Shards, AssertFree);
        Assert.Empty(proposal.Shards.Intersect(snapshot.VetoedShards));
        var layout = ShardOf(proposal.Shards[0]).Layout!;
        if (proposal.Kind == ReshardKind.Merge)
        {
            Assert.Equal(layout.LastSlot + 1, ShardOf(proposal.Shards[1]).Layout!.FirstSlot);
            return;
        }
        Assert.InRange(proposal.Cuts.Length, 1, 3);
        Assert.Equal(proposal.Cuts.Distinct().Order(), proposal.Cuts.AsEnumerable());
        Assert.All(proposal.Cuts, cut => Assert.InRange(cut, layout.FirstSlot + 1, layout.LastSlot));
        Assert.All(proposal.Cuts, cut => Assert.False(layout.CrossedCuts.ElementAtOrDefault(cut - layout.FirstSlot)));
    }

    private void CheckSpread(ReadSpread spread)
    {
        Assert.True(IsOn, "the balancer is off");
        Assert.Equal(spread.IsOn, ShardOf(spread.Shard).Layout!.SpreadSeconds is null);
    }

    private ShardLoad ShardOf(ShardId id) => snapshot.Shards.Single(shard => shard.Id == id);

    private NodeLoad NodeOf(NodeId id) => snapshot.Nodes.Single(node => node.Id == id);
}
