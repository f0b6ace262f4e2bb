using ShardStore.Balancer;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>What makes two proposals the same one: rounds come and go, and a row about the same move is the same
/// proposal, refreshed.</summary>
public readonly record struct ProposedMove(MoveKind Kind, int Shard, int From, int To)
{
    /// <summary>Shard whose leadership comes back for it at the same time; 0: it moves alone.</summary>
    public int SwappedFor { get; init; }

    public static ProposedMove Of(Recommendation row) => new(row.Kind, row.Shard.Value, row.From.Value, row.To.Value)
    {
        SwappedFor = row.SwappedFor?.Value ?? 0,
    };

    /// <summary>Whether it is the other half of the same swap. One may send bytes where the other need not.</summary>
    public bool IsOtherHalfOf(ProposedMove move) => this == move.Reverse() with { Kind = Kind };

    /// <summary>The exchange as its other half sees it; of that one's kind nothing is known here.</summary>
    public ProposedMove Reverse() => new(Kind, SwappedFor, To, From) { SwappedFor = Shard };
}
