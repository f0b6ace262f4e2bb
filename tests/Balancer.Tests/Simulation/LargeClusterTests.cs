using ShardStore.Balancer.Simulation;
using ShardStore.Tests;
using Xunit;

namespace ShardStore.Balancer.Tests.Simulation;

/// <summary>The real planner in a model of a cluster that is too large to run.</summary>
[Trait("Category", Categories.Slow)]
public class LargeClusterTests(ITestOutputHelper output)
{
    private const int Zones = 3;
    private const int HistorySteps = 2;
    private const int StepSeconds = 300;

    /// <summary>Longer than the planner waits before it undoes a move, so that an oscillation would show.</summary>
    private const int RestSteps = 7;

    private const int Steps = 20;

    [Theory]
    [InlineData(30, 300)]
    [SoakRow(300, 3000)]
    public void A_cluster_that_loses_a_zone_repairs_itself_and_comes_to_rest(int nodes, int shards)
    {
        var rules = new ClusterRules { Nodes = nodes, Zones = Zones, Load = 0.4 };
        var flat = Enumerable.Repeat(100f, HistorySteps + Steps + 1).ToArray();
        var demand = ClusterDraw.Scale(
            new DemandTable("flat", [.. Enumerable.Repeat(flat, shards)], HistorySteps, StepSeconds), rules);
        var design = ClusterDraw.Of(demand, rules, seed: 1) with { ReplicaCount = rules.Replicas };
        var lost = Enumerable.Range(0, nodes).Where(node => design.Zones[node] == design.Zones[0]).ToHashSet();
        // The default limits suit a few nodes.
        var limits = new MoveLimits { ReplicaMovesMax = nodes, LeaderTransfersMax = nodes, RowsMax = 2 * nodes };
        var cluster = new SimulatedCluster(
            design, BalancingPolicy.Default with { Limits = limits },
            [.. lost.Select(node => new ClusterEvent(HistorySteps, ClusterEventKind.Fail, node))]);
        var run = new SimulationRun(demand, [cluster], [SimulatedStrategy.Oracle]);
        var (lane, moves) = (run.Lanes.Single(), new List<int>());

        SimulationRuns.Run(run, () => moves.Add(lane.Moves.ReplicaMoves + lane.Moves.LeaderTransfers));

        output.WriteLine($"{lane.Moves.ReplicaMoves} replicas moved; all moves by step: {string.Join(' ', moves)}");
        Assert.All(Enumerable.Range(0, shards), shard =>
        {
            int[] holders = [.. lane.Placement.Replicas(shard).Select(replica => replica.Node.Value - 1)];
            Assert.Equal(rules.Replicas, holders.Except(lost).Count());
            Assert.Equal(Zones - 1, holders.DistinctBy(node => design.Zones[node]).Count());
        });
        Assert.InRange(lane.Moves.ReplicaMoves, shards, shards * 6 / 5);
        Assert.Equal(moves[^(RestSteps + 1)], moves[^1]);
        Assert.Empty(lane.Moves.Running);
    }
}
