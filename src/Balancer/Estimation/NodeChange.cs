namespace ShardStore.Balancer;

internal enum ReplicaRole : byte
{
    None = 0,
    Follower = 1,
    Leader = 2,
}

/// <summary>A move that might be proposed, by index in a <see cref="PlanState"/>.</summary>
internal readonly record struct MoveCandidate(int Shard, int From, int To, MoveKind Kind);

/// <summary>What a node is to a shard before a move and after it.</summary>
internal readonly record struct RoleChange(int Shard, ReplicaRole Before, ReplicaRole After)
{
    public static RoleChange None => new(-1, ReplicaRole.None, ReplicaRole.None);

    public RoleChange Reverse() => new(Shard, After, Before);
}

/// <summary>What an action changes at one node; a swap changes two roles.</summary>
internal readonly record struct NodeChange(int Node, RoleChange First, RoleChange Second)
{
    public static NodeChange None(int node) => new(node, RoleChange.None, RoleChange.None);
}
