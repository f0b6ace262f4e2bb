namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/reshards: splits and merges of shards.</summary>
public sealed record ReshardsView
{
    /// <summary>The running one and the most recent finished ones, oldest first.</summary>
    public required IReadOnlyList<ReshardView> Reshards { get; init; }

    /// <summary>What the balancer proposes. Empty while the controller cannot be reached.</summary>
    public required IReadOnlyList<ReshardProposalView> Proposals { get; init; }

    /// <summary>The effective value of the policy's `splits`: off, approve or automatic.</summary>
    public required string Splits { get; init; }
}

/// <summary>GET /api/v1/reshards/{id}: one split or merge, which replaces its parents by children with new ids.
/// </summary>
public sealed record ReshardView
{
    public required long Id { get; init; }

    /// <summary>split or merge.</summary>
    public required string Kind { get; init; }

    /// <summary>Aligning, Copying, Sealing, Retiring, Done or Failed.</summary>
    public required string Stage { get; init; }

    public required IReadOnlyList<ShardRangeView> Parents { get; init; }
    public required IReadOnlyList<ShardRangeView> Children { get; init; }
    public required long StartedUnixMs { get; init; }
    public long? EndedUnixMs { get; init; }

    /// <summary>The size of the children. It is 0 until they have replaced the parents.</summary>
    public required long Bytes { get; init; }

    public required string Reason { get; init; }
    public string? Error { get; init; }
}

/// <summary>A shard and its slots, both ends included.</summary>
public sealed record ShardRangeView(int Id, int FirstSlot, int LastSlot);

/// <summary>A split or merge that the balancer proposes.</summary>
public sealed record ReshardProposalView
{
    /// <summary>split or merge.</summary>
    public required string Kind { get; init; }

    public required IReadOnlyList<int> Shards { get; init; }

    /// <summary>The first slots of the second and later children. Empty for a merge.</summary>
    public required IReadOnlyList<int> Cuts { get; init; }

    /// <summary>overload, size, growth, cold or surplus.</summary>
    public required string Cause { get; init; }

    public required string Reason { get; init; }
    public required long StartUnixMs { get; init; }
    public required bool NeedsApproval { get; init; }

    /// <summary>The command that starts it, such as "ctl split 3 --at 170".</summary>
    public required string Command { get; init; }
}

/// <summary>POST /api/v1/reshards: split one shard or merge two. The response is a <see cref="ReshardView"/>.</summary>
/// <param name="Kind">split or merge.</param>
/// <param name="Shards">One shard for a split, two for a merge.</param>
/// <param name="Cuts">The first slots of the second and later children. The default is the middle slot.</param>
/// <param name="Force">Split even where multi-key commands have used keys on both sides of a cut.</param>
public sealed record ReshardRequest(
    string? Kind, IReadOnlyList<int>? Shards, IReadOnlyList<int>? Cuts = null, bool Force = false);
