namespace ShardStore.Balancer;

public enum MoveKind : byte
{
    /// <summary>Leadership passes to another voter; no bytes move.</summary>
    LeaderTransfer = 1,
    /// <summary>A replica is rebuilt on a node that holds none, then the old one is retired. If the old one leads,
    /// leadership goes along to the new one.</summary>
    ReplicaMove = 2,
    /// <summary>The target gets a new voter. The source is the leader's node, which sends the bytes and keeps its
    /// replica.</summary>
    AddReplica = 3,
    /// <summary>The source loses its replica. The target is the node that leads afterwards: the present leader, unless
    /// that is the source.</summary>
    RemoveReplica = 4,
}

public static class MoveKinds
{
    /// <summary>Whether the move sends the shard's data to its target.</summary>
    public static bool CopiesData(this MoveKind kind) => kind is MoveKind.ReplicaMove or MoveKind.AddReplica;
}

/// <summary>A move that the cluster has begun. The planner counts it as done.</summary>
public sealed record MoveInFlight(ShardId Shard, NodeId From, NodeId To, MoveKind Kind, long StartedMs)
{
    /// <summary>Null if an operator asked for the move.</summary>
    public MoveCause? Cause { get; init; }
}

/// <summary>A move that has ended, well or not. Kept by the caller for at least the longest cool-down.</summary>
public sealed record FinishedMove(ShardId Shard, NodeId From, NodeId To, MoveKind Kind, long EndedMs)
{
    public bool Succeeded { get; init; } = true;

    /// <summary>Whether the balancer chose to make it. Operators and failures cause the other moves.</summary>
    public bool IsOptional =>
        Cause is { } cause && !cause.IsOrder() && cause is not (MoveCause.Repair or MoveCause.ReplicaCount);

    /// <summary>Null if an operator asked for the move.</summary>
    public MoveCause? Cause { get; init; }
}

/// <summary>A move that was proposed before and has not begun.</summary>
public readonly record struct KeptProposal(ShardId Shard, NodeId From, NodeId To, MoveKind Kind, bool IsApproved)
{
    /// <summary>Shard whose leadership comes back for it; null: it was to move alone.</summary>
    public ShardId? SwappedFor { get; init; }
}
