namespace ShardStore.Storage.Space;

/// <summary>The kinds of writers, in the order in which they lose their room as a disk fills. Each must leave enough
/// free for those after it, so that nothing can take the room of the work that frees space.</summary>
public enum DiskUse
{
    /// <summary>A new copy of a shard, which must not cause the writes of clients to be rejected.</summary>
    Copy,

    /// <summary>A write that is accepted on a nearly full disk. Even a deletion takes space before it frees any.
    /// </summary>
    Deletion,

    /// <summary>Raft log entries of any size.</summary>
    Log,

    Compaction,

    /// <summary>A checkpoint or the compression of a segment, whose end frees space.</summary>
    Checkpoint,
}

/// <summary>The one account of a node's disk space: what was free at the last measurement, less what writers have
/// claimed and that measurement has not seen. Writers use it through a <see cref="DiskClaim"/>. Thread-safe.</summary>
public interface IDiskAccount
{
    /// <summary>Less is free than the reserve: new writes are refused, everything else goes on.</summary>
    bool IsLow { get; }

    /// <summary>Writes are rejected, or soon will be, so a little dead space is worth reclaiming.</summary>
    bool IsScarce => false;

    bool HasRoomFor(long bytes, DiskUse use = DiskUse.Log);

    /// <summary>Counts bytes that will be written, or takes them back at once if the number is negative.</summary>
    void Promise(long bytes)
    {
    }

    /// <summary>Promised bytes have been written or given up. They still count until the next measurement.</summary>
    void Settle(long bytes)
    {
    }
}
