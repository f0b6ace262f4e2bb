using System.Collections.Immutable;
using ShardStore.Balancer.Learning;

namespace ShardStore.Balancer.Simulation;

/// <summary>A cluster, its rules, and what happens to it.</summary>
/// <param name="Design">Its nodes and shards.</param>
/// <param name="Policy">In force; its mode is the strategy's.</param>
/// <param name="Events">In the order of their steps.</param>
public sealed record SimulatedCluster(
    ClusterDesign Design, BalancingPolicy Policy, ImmutableArray<ClusterEvent> Events)
{
    /// <summary>What the agent of <see cref="SimulatedStrategy.Learned"/> knows at the start, if anything.</summary>
    public LearningState? Agent { get; init; }

    /// <summary>The hidden properties for which points are measured. An agent experiences the first of them, or
    /// nominal ones if there are none.</summary>
    public IReadOnlyList<HiddenKind> Hidden { get; init; } = [];
}
