using ShardStore.Engine;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Connects a parent's replica with a child's replica on the same node during a split or merge. They may be
/// on different loops, so each side acts only on its own loop and posts to the other.</summary>
/// <param name="target">The child's side.</param>
/// <param name="place">Which of the child's parents this is.</param>
/// <param name="range">The child's slots.</param>
internal sealed class CopyStream(CopyTarget target, int place, ShardRange range)
{
    private volatile bool _isClosed;

    public CopyTarget Target => target;

    public int Place => place;

    public ShardRange Range => range;

    /// <summary>The source may still refuse the copy for lack of disk space.</summary>
    public bool MayBeRefused { get; init; }

    /// <summary>How many children copy the parent.</summary>
    public required int Children { get; init; }

    /// <summary>The child's part of the parent's slots.</summary>
    public required double SlotShare { get; init; }

    /// <summary>The source's estimate of the keys that it will send.</summary>
    public long ExpectedKeys { get; set; }

    /// <summary>Either side may end a stream. The target then starts again, if it still needs a copy.</summary>
    public bool IsClosed => _isClosed;

    public void Close() => _isClosed = true;
}

/// <summary>How far a replica of a new shard is.</summary>
public sealed record CopyStatus
{
    /// <summary>It lacks at most the parents' latest writes.</summary>
    public bool IsCaughtUp { get; init; }

    public bool IsOpen { get; init; }

    /// <summary>Its store is corrupt or was never filled, and must be fetched from another replica.</summary>
    public bool NeedsRepair { get; init; }

    /// <summary>It has a checkpoint, so it no longer needs the parents after a restart.</summary>
    public bool IsDurable { get; init; }

    public bool LacksDiskSpace { get; init; }

    public long Bytes { get; init; }
}
