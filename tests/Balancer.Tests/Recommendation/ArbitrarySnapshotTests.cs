using ShardStore.Balancer.Scaling;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Balancer.Tests;

/// <summary>No valid snapshot makes a round fail, or leads to a plan that breaks a rule.</summary>
public class ArbitrarySnapshotTests
{
    private const int Cases = 1000;
    private const long NowMs = TestCluster.NowMs;

    [Theory]
    [InlineData(0)]
    [InlineData(0.01)]
    [InlineData(0.3)]
    public void Reads_that_are_forecast_to_rise_are_spread_before_they_do(double coresNow)
    {
        var sale = TestCluster.Curve(step => step < 3 ? coresNow : 1.5, steps: 30) with { StepSeconds = 2 };
        var policy = new BalancingPolicy { Triggers = new TriggerRules { HorizonMinutes = 1 } };
        var cluster = new TestCluster { Policy = policy }.AddNodes(3).AddShard(coresNow + 0.001, [1, 2, 3], sale)
            .ChangeShard(1, shard => shard with { Layout = new ShardLayout(5, 5) });
        var snapshot = cluster.Snapshot() with { DecisionSeconds = 1, DelaySeconds = 3 };
        Assert.True(Assert.Single(Planner.Decide(snapshot, NowMs, 1).ReadSpreads).IsOn);
    }

    [Fact]
    public void Random_clusters_forecasts_and_policies_get_a_valid_plan()
    {
        var (seeds, seen) = (TestSeed.NewRandom(), new List<object>());
        for (var i = 0; i < Cases; i++)
        {
            var seed = seeds.Next();
            var failure = Record.Exception(() => seen.AddRange(Check(seed)));
            Assert.True(failure is null, $"case {seed}: {failure}");
        }
        // Merges are too rare to be required of every seed. True stands for reads that start to be spread.
        object[] kinds = [.. Enum.GetValues<MoveKind>(), .. Enum.GetValues<AdviceKind>(), ReshardKind.Split, true];
        Assert.Empty(kinds.Except(seen));
    }

    /// <summary>Returns the kinds of action that the decision contains.</summary>
    private static object[] Check(int seed)
    {
        var cluster = new ArbitraryCluster(new Random(seed));
        var snapshot = cluster.Draw();
        var decision = Planner.Decide(snapshot, NowMs, (ulong)seed);
        new DecisionInvariants(snapshot, decision).Check();
        Assert.Equal(
            decision.Recommendations.Where(row => !row.Cause.IsForLoad() && row.ExecuteAtMs <= NowMs).Select(MoveOf),
            Planner.Continue(snapshot, NowMs, (ulong)seed).Select(MoveOf));
        Assert.True(double.IsFinite(PlacementHealth.Of(snapshot).Bytes.Ratio));
        if (snapshot.Nodes.Any(node => node.State != NodeState.Down))
            CheckScaling(snapshot, cluster);
        return
        [
            .. decision.Recommendations.Select(row => row.Kind), .. decision.Reshards.Select(each => each.Kind),
            .. decision.Advice.Select(advice => advice.Kind), .. decision.ReadSpreads.Select(spread => spread.IsOn),
        ];
    }

    private static void CheckScaling(ClusterSnapshot snapshot, ArbitraryCluster cluster)
    {
        var (ops, rules) = (snapshot.Shards.Sum(shard => shard.Demand.OpsPerSecond), snapshot.Policy.Scaling);
        var demand = new NodeSizing(snapshot, NowMs).Demand(cluster.Forecast(ops, stepSeconds: 60), ops, ops, null);
        var input = new ScaleInput(demand, snapshot.Nodes.Length, rules.StartupSeconds, snapshot.Policy);
        Assert.All(new ScalePlanner(input).Schedule(), period =>
        {
            Assert.InRange(period.Target.Nodes, rules.MinNodes, rules.Ceiling);
            Assert.InRange(period.Target.Load, 0, double.MaxValue);
        });
    }

    private static (ShardId, NodeId, NodeId, MoveKind) MoveOf(Recommendation row) =>
        (row.Shard, row.From, row.To, row.Kind);
}
