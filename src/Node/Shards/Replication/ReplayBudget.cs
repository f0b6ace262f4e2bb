namespace ShardStore.Node.Shards.Replication;

/// <summary>Limits what all groups of a node together have written since their checkpoints. That is what a restart has
/// to replay, and what keeps the log and dead records on disk. Each loop reports its groups. Thread-safe.</summary>
public sealed class ReplayBudget(ReplicaHostOptions options)
{
    /// <summary>The node's limit, as a multiple of that of one group.</summary>
    private const int NodeFactor = 4;

    /// <summary>Less than this fraction of a group's limit is not worth the syncs of a checkpoint.</summary>
    private const int SmallestDivisor = 256;

    private long _pendingBytes;
    private int _groups;

    /// <summary>The sum over all groups.</summary>
    public long PendingBytes => Volatile.Read(ref _pendingBytes);

    /// <summary>A group with less pending than this is checkpointed only if the node is over its limit.</summary>
    public long RestingBytes => Math.Max(SmallestBytes, options.CheckpointBytes / 2 / Groups);

    public long SmallestBytes => options.CheckpointBytes / SmallestDivisor;

    /// <summary>One group's share of <see cref="ReplicaHostOptions.LogTailBytes"/>.</summary>
    public long TailBytes => options.LogTailBytes / Groups;

    private int Groups => Math.Max(1, Volatile.Read(ref _groups));

    public void Add(long pendingBytes, int groups)
    {
        Interlocked.Add(ref _pendingBytes, pendingBytes);
        Interlocked.Add(ref _groups, groups);
    }

    /// <summary>The node is over its limit, and this group has at least the average amount pending.</summary>
    public bool IsExceededBy(long pendingBytes)
    {
        var total = PendingBytes;
        return total > NodeFactor * options.CheckpointBytes && pendingBytes >= total / Groups;
    }
}
