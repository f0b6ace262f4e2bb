using ShardStore.Balancer.Simulation;
using Xunit;

namespace ShardStore.Balancer.Tests.Simulation;

/// <summary>Clusters that start with fewer shards than their demand has series.</summary>
public class InitialShardsTests
{
    private static readonly DemandTable s_demand = SimulationRuns.Flat([.. Enumerable.Repeat(1.0, 24)]);

    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    [InlineData(48)]
    public void The_shards_together_cost_what_their_series_cost(int shards) => Assert.Equal(
        Run(shards: 0, SplitMode.Off, replicas: 1, nodes: 1).UtilizationMax,
        Run(shards, SplitMode.Off, replicas: 1, nodes: 1).UtilizationMax, 4);

    [Fact]
    public void Two_shards_overload_their_leaders_until_they_are_split()
    {
        var (whole, split) = (Run(shards: 2, SplitMode.Off), Run(shards: 2, SplitMode.Automatic));
        Assert.Equal(0, whole.Splits);
        Assert.InRange(split.ShardsAdded, 4, 22);
        Assert.InRange(split.BreachSeconds, 1, whole.BreachSeconds / 4);
    }

    private static SimulationScore Run(int shards, SplitMode splits, int replicas = 3, int nodes = 6)
    {
        var rules = new ClusterRules { Nodes = nodes, Replicas = replicas, InitialShards = shards, ShardBytes = 1e7 };
        var made = SimulationCase.OfTrace(s_demand, rules, new BalancingPolicy { Splits = splits }, seeds: [1]);
        return SimulationRuns.Scores(made, SimulatedStrategy.Predictive)[SimulatedStrategy.Predictive];
    }
}
