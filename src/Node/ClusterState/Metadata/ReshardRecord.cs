using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ShardStore.Balancer;
using ShardStore.Engine;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>Where a split or merge stands. The numbers are stored and never reused.</summary>
public enum ReshardStage : byte
{
    /// <summary>The second parent of a merge moves to the nodes of the first.</summary>
    Aligning = 1,

    /// <summary>The children exist as closed groups, and each replica copies its own store into them.</summary>
    Copying = 2,

    /// <summary>The parents are sealed and the children opened. It can no longer be cancelled.</summary>
    Sealing = 3,

    /// <summary>The slot map has the children. The parents stay until the children have checkpoints.</summary>
    Retiring = 4,
    Done = 5,
    Failed = 6,
}

/// <summary>A split or merge, which replaces its parents by children with new ids.</summary>
public sealed record ReshardRecord(
    long Id, ReshardKind Kind, ImmutableArray<ShardRange> Parents, ImmutableArray<ShardRange> Children)
{
    public required ReshardStage Stage { get; init; }
    public required long StartedMs { get; init; }
    public long EndedMs { get; init; }
    public long Bytes { get; init; }
    public string Reason { get; init; } = "";
    public string Error { get; init; } = "";

    /// <inheritdoc cref="StartReshard.IsPlanned"/>
    public bool IsPlanned { get; init; }

    /// <inheritdoc cref="StartReshard.IsForced"/>
    public bool IsForced { get; init; }

    [JsonIgnore]
    public bool IsOver => Stage is ReshardStage.Done or ReshardStage.Failed;

    [JsonIgnore]
    public IEnumerable<int> Shards => Parents.Concat(Children).Select(range => range.Id);
}

/// <summary>Where a shard that a split or merge created comes from, so that it inherits its parents' load history.
/// </summary>
public sealed record ShardOrigin(int Shard, ImmutableArray<int> Parents, long CreatedMs)
{
    /// <summary>Its share of the parents' requests in each 24th of a forecast season.</summary>
    public ImmutableArray<float> LoadShares { get; init; } = [1];

    /// <summary>Its share of the parents' bytes.</summary>
    public double BytesShare { get; init; } = 1;
}

/// <summary>Starts a split of one shard before each of the slots in <paramref name="Cuts"/>, or a merge of two. The
/// result's id is that of the <see cref="ReshardRecord"/>.</summary>
public sealed record StartReshard(ReshardKind Kind, ImmutableArray<int> Shards, ImmutableArray<int> Cuts, string Reason)
    : MetaCommand
{
    /// <summary>The balancer has started it.</summary>
    public bool IsPlanned { get; init; }

    /// <summary>Cuts even where multi-key commands have crossed.</summary>
    public bool IsForced { get; init; }
}

/// <summary>Refused unless the split or merge is in <paramref name="Expected"/> and the step is legal.</summary>
public sealed record AdvanceReshard(long Id, ReshardStage Expected, ReshardStage Next) : MetaCommand
{
    public string Error { get; init; } = "";

    /// <summary>For the step to <see cref="ReshardStage.Retiring"/>: what was measured of each child.</summary>
    public ImmutableArray<ChildMeasures> Children { get; init; } = [];
}

public sealed record ChildMeasures(long Bytes, ImmutableArray<float> LoadShares);

/// <summary>Records the slot boundaries that multi-key commands have crossed, as ranges of the slots that follow them.
/// </summary>
public sealed record NoteCrossings(ImmutableArray<CrossedSlots> Ranges) : MetaCommand;

public readonly record struct CrossedSlots(int First, int Last);

/// <summary>Makes `automatic` the default for the policy's `splits`.</summary>
public sealed record EnableSplits : MetaCommand;

/// <summary>Tells clients to spread a shard's reads evenly over its voters, or to stop that.</summary>
public sealed record SpreadReads(int Shard, bool IsOn, string Reason) : MetaCommand;
