using System.Text.Json.Serialization;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Control.Archive;

/// <summary>What one round has added to a repository.</summary>
/// <param name="Timeline">Increases with each forced recovery, after which the shards' logs have new contents.</param>
/// <param name="Versions">Bounds the versions that the cluster had assigned.</param>
internal sealed record ArchiveManifest(int Timeline, VersionBound Versions)
{
    /// <summary>Keeps another cluster's manifest from being accepted. Release 1.3.0 leaves it out.</summary>
    public string? ClusterId { get; init; }

    /// <summary>The process of the controller, as its replicas report it.</summary>
    public long Writer { get; init; }

    public ArchivedSegment[] Segments { get; init; } = [];

    public ArchivedSnapshot[] Snapshots { get; init; } = [];

    public Watermark[] Watermarks { get; init; } = [];

    public Succession[] Successions { get; init; } = [];

    /// <summary>The split that is in progress. It may still fail.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Succession? Splitting { get; init; }

    public MetadataVersion? Metadata { get; init; }

    /// <summary>Names the objects with the current <see cref="ArchivedLoad"/>, oldest first. No restore needs them.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string[]? Load { get; init; }

    /// <summary>If this is set, earlier times are no longer restorable.</summary>
    public long? OldestMs { get; init; }

    /// <summary>The command level of the cluster. It is 0 up to the level of release 1.5.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Level { get; init; }

    /// <summary>Is set if the cluster has been demoted, or if that has been undone.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Demotion? Demotion { get; init; }

    /// <summary>The standby that has taken the cluster's place. It writes this manifest, which is the last one, and
    /// whose timeline keeps every release from continuing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PromotedBy { get; init; }
}

/// <summary>Log entries of several shards. <paramref name="Sequence"/> is the number in the blob's name.</summary>
internal sealed record ArchivedSegment(Blob Blob, long Sequence, LogSpan[] Spans);

/// <summary>Consecutive entries of one shard.</summary>
internal sealed record LogSpan(int Shard, ulong First, ulong Last)
{
    public long Bytes { get; init; }

    /// <summary>The shard's final time, if these entries include its seal.</summary>
    public long? SealedMs { get; init; }

    /// <summary>In a segment, the anchor of the last entry. In an order, that of the entry before the first.</summary>
    public LogAnchor? Anchor { get; init; }

    /// <summary>Replaces the anchor in an order if there is none: no archived entry is later than this.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? ArchivedMs { get; init; }
}

/// <summary><paramref name="FollowsGap"/> means that the entries before the snapshot are no longer available.</summary>
internal sealed record ArchivedSnapshot(ShardRange Range, ShardBase Base, long Sequence, bool FollowsGap);

/// <summary>The repository has all entries of these shards up to this time.</summary>
internal sealed record Watermark(long TimeMs, int[] Shards);

/// <summary>A split or merge. A manifest lists it once its parents are archived up to their seals.</summary>
internal sealed record Succession(int[] Parents, ShardRange[] Children);

/// <summary>Names the object with the <see cref="ArchivedMetadata"/> from this time on.</summary>
internal sealed record MetadataVersion(long FromMs, string Revision, string Name);
