using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ShardStore.Balancer;

/// <summary>
/// A leadership or a replica that is on <paramref name="To"/> because of an operator, an overload or its clients.
/// Evening out leaves it there and ignores the unevenness that it causes, so it does not make up for it with another
/// shard either. A shard has at most one of these for its leadership and one for each replica.
/// </summary>
/// <param name="From">Where it was before the first of a series of such moves.</param>
/// <param name="To">Where the last one put it.</param>
/// <param name="IsLeadership">False for a replica.</param>
public readonly record struct DeliberateMove(NodeId From, NodeId To, bool IsLeadership)
{
    /// <summary>Null for an operator's move, and for all that were recorded before release 1.3.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public MoveCause? Cause { get; init; }

    /// <summary>A shard's deliberate moves after one more move has succeeded.</summary>
    /// <param name="before">Those that it had.</param>
    /// <param name="move">The move, without a cause if an operator asked for it.</param>
    /// <param name="movesLeader">Whether the leadership went from the source to the target.</param>
    public static ImmutableArray<DeliberateMove> After(
        ImmutableArray<DeliberateMove> before, FinishedMove move, bool movesLeader)
    {
        var after = before;
        if (move.Kind is MoveKind.ReplicaMove or MoveKind.RemoveReplica)
            after = Follow(after, move, isLeadership: false);
        return movesLeader ? Follow(after, move, isLeadership: true) : after;
    }

    private static ImmutableArray<DeliberateMove> Follow(
        ImmutableArray<DeliberateMove> moves, FinishedMove move, bool isLeadership)
    {
        var origin = moves.Where(old => old.IsLeadership == isLeadership && old.To == move.From)
            .Select(old => old.From).FirstOrDefault(move.From);
        var others = moves.RemoveAll(old => old.IsLeadership == isLeadership && (isLeadership || old.To == move.From
            || (old.To == move.To && move.Kind == MoveKind.ReplicaMove)));
        var isKept = move.Kind != MoveKind.RemoveReplica && move.Cause?.IsDeliberate() != false;
        return isKept ? others.Add(new DeliberateMove(origin, move.To, isLeadership) { Cause = move.Cause }) : others;
    }
}
