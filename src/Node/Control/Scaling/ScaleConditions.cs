using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;

namespace ShardStore.Node.Control.Scaling;

/// <summary>What may keep the cluster from changing its size. Each text is null if that obstacle does not
/// exist.</summary>
internal sealed record ScaleConditions
{
    /// <summary>A failure, a repair or an upgrade. It cancels a drain.</summary>
    public string? Fault { get; init; }

    /// <summary>A node that has just failed to answer. It delays a drain or a removal.</summary>
    public string? Doubt { get; init; }

    /// <summary>It keeps a drain from starting.</summary>
    public string? AgainstDrain { get; init; }

    /// <summary>The balancer would leave a new node empty.</summary>
    public string? AgainstGrowth { get; init; }

    /// <summary>The node to remove next.</summary>
    public NodeRecord? Leaver { get; init; }

    public bool IsEven { get; init; }

    /// <param name="view">The current metadata.</param>
    /// <param name="round">The last round, which may be some seconds older.</param>
    /// <param name="stoppable">The members that the provider can stop.</param>
    public static ScaleConditions Of(MetaView view, ControllerRound round, IEnumerable<NodeRecord> stoppable)
    {
        var (policy, health) = (round.Snapshot.Policy, PlacementHealth.Of(round.Snapshot));
        var leaver = LeaverOf(view, policy, stoppable);
        return new ScaleConditions
        {
            Fault = view.Nodes.Select(node => FaultOf(node, view, round)).FirstOrDefault(fault => fault is not null)
                ?? (health.UnderReplicated is [var shard, ..] ? $"shard {shard.Shard} lacks a replica" : null),
            AgainstDrain = view.Reshards.Active is not null ? "a split or merge is in progress"
                : !round.Snapshot.HasAllSizes ? "some shards have not reported their load"
                : policy.IsQuiet(round.AtMs) ? "the policy's quiet hours have not ended"
                : leaver is null
                    ? "each node that could be stopped is an initial node, is alone in its zone or has a pinned shard"
                : AgainstMoves(view, policy),
            AgainstGrowth = AgainstMoves(view, policy),
            Leaver = leaver,
            IsEven = !health.Replicas.IsBeyondTolerance && !health.Leaders.IsBeyondTolerance,
        };
    }

    private static string? FaultOf(NodeRecord node, MetaView view, ControllerRound round) =>
        round.Snapshot.Nodes.Any(load => load.Id.Value == node.Number && load.State == NodeState.Down)
            ? $"{node.Name} is down"
        : node.IsInMaintenance(round.AtMs) ? $"{node.Name} is in maintenance"
        : node.Draining && view.Scaling.Operation?.NodeName != node.Name ? $"an operator is draining {node.Name}"
        : null;

    /// <summary>A cluster that could not grow again does not shrink either.</summary>
    private static string? AgainstMoves(MetaView view, BalancingPolicy policy) =>
        policy.Mode == BalancerMode.Off ? "the balancer is off"
        : policy.Execution != ExecutionMode.Automatic ? "the policy's execution is not automatic"
        : view.Shards.All(shard => policy.PinnedShards.Contains(shard.Id)) ? "all shards are pinned"
        : null;

    /// <summary>The newest node of the zone that has the most nodes for its load.</summary>
    private static NodeRecord? LeaverOf(MetaView view, BalancingPolicy policy, IEnumerable<NodeRecord> stoppable)
    {
        var (zones, weights) = (view.Nodes.CountBy(node => node.Zone).ToDictionary(), new ZoneWeights(view));
        var pinned = view.Shards.Where(shard => policy.PinnedShards.Contains(shard.Id))
            .SelectMany(shard => shard.Replicas).Select(replica => replica.Node).ToHashSet();
        return stoppable.Where(node => node.Number > Math.Min(view.InitialNodes, ScalePlanning.ProtectedNodes))
            .Where(node => zones[node.Zone] > 1 && !pinned.Contains(node.Number))
            .MaxBy(node => (weights.Fullness(node.Zone, zones[node.Zone]), node.Number));
    }
}
