using ShardStore.Storage.Log;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Keeps entries in a node's log until the continuous backup has archived them. Writes matter more than the
/// backup, so the entries are released when the log has grown by the budget, or would crowd the disk.
/// Thread-safe.</summary>
public sealed class ArchiveHold(AppendLog log, IDiskSpace space, ReplicaHostOptions options)
{
    private volatile IReadOnlyDictionary<int, ulong>? _archived;
    private long _usualBytes;

    /// <param name="archived">The last archived entry of each shard, or null if there is no backup.</param>
    /// <param name="isCurrent">The backup has no backlog, so the budget counts from the log's present size.</param>
    public void Update(IReadOnlyDictionary<int, ulong>? archived, bool isCurrent)
    {
        if (isCurrent)
            Volatile.Write(ref _usualBytes, log.DiskBytes);
        _archived = archived;
    }

    /// <summary>Whether a backup is running, and has nothing of the shard yet.</summary>
    public bool Lacks(int shard) => _archived?.ContainsKey(shard) == false;

    /// <summary>The last entry of the shard that may be removed from the log.</summary>
    public ulong CutLimit(int shard) =>
        _archived is { } archived && log.DiskBytes - Volatile.Read(ref _usualBytes) < options.ArchiveBacklogBytes
        && !space.IsLow && space.HasRoomFor(options.DiskReserveBytes + log.DiskBytes)
            ? archived.GetValueOrDefault(shard) : ulong.MaxValue;
}
