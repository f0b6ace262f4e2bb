using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>The numbers are stored and never reused.</summary>
public enum ReshardKind : byte
{
    Split = 1,
    Merge = 2,
}

/// <summary>Why a split or merge is proposed. The numbers are stored and never reused.</summary>
public enum ReshardCause : byte
{
    /// <summary>Moving whole shards cannot keep a node or an event loop below its threshold.</summary>
    Overload = 1,
    /// <summary>The shard is larger than <see cref="MoveLimits.ShardBytesMax"/>, or slow to move.</summary>
    Size = 2,
    /// <summary>The cluster has too few shards to spread its load or data over its nodes.</summary>
    Growth = 3,
    /// <summary>Two adjacent shards have had little load for a long time.</summary>
    Cold = 4,
    /// <summary>The cluster would need less CPU with fewer shards.</summary>
    Surplus = 5,
}

/// <summary>A split of one shard, or a merge of two adjacent shards.</summary>
/// <param name="Kind">Whether it is a split or a merge.</param>
/// <param name="Shards">The shard to split, or the two shards to merge in the order of their slots.</param>
/// <param name="Cuts">The first slots of the second and later children, ascending. Empty for a merge.</param>
/// <param name="Cause">Why it is proposed.</param>
/// <param name="Explanation">The reason as text for operators.</param>
/// <param name="StartMs">When it should start, in Unix milliseconds. It is due once that time has come.</param>
public sealed record ReshardProposal(
    ReshardKind Kind, ImmutableArray<ShardId> Shards, ImmutableArray<int> Cuts, ReshardCause Cause, string Explanation,
    long StartMs)
{
    /// <summary>It never starts automatically, because policies and tools may name the bootstrap shards that it joins.
    /// </summary>
    public bool NeedsApproval { get; init; }
}
