using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Control.Archive;

/// <summary>Asks a node to upload entries or snapshots. An order with neither only tests its access to the
/// repository.</summary>
internal sealed record UploadOrder(BackupSettings Settings, string ClusterId, long Sequence, long TimeMs)
{
    /// <summary>The controller repeats an order with the same id until it has the result.</summary>
    public Guid Id { get; init; }

    public int Node { get; init; }

    /// <summary>For an empty span, the node only compares the anchor.</summary>
    public LogSpan[] Spans { get; init; } = [];

    public SnapshotOrder[] Snapshots { get; init; } = [];

    public UploadKind Kind =>
        Spans.Length > 0 ? UploadKind.Entries : Snapshots.Length > 0 ? UploadKind.Snapshots : UploadKind.Probe;
}

internal enum UploadKind
{
    Probe,
    Entries,
    Snapshots,
}

internal sealed record SnapshotOrder(ShardRange Range, long Bytes, bool FollowsGap);

/// <summary>What a node has uploaded, which may be only a part of its order.</summary>
internal sealed record UploadResult
{
    public bool IsRunning { get; init; }

    public ArchivedSegment? Segment { get; init; }

    public ArchivedSnapshot[] Snapshots { get; init; } = [];

    /// <summary>The shards whose logs continue the archived entries.</summary>
    public int[]? Confirmed { get; init; }

    /// <summary>A shard whose log contradicts the archived entries.</summary>
    public int? Diverged { get; init; }

    public string? Problem { get; init; }
}
