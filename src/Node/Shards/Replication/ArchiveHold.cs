using ShardStore.Storage.Log;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Keeps entries in a node's log until the continuous backup has archived them. Writes matter more than the
/// backup, so the entries are released when the log would crowd the disk, or its index the memory.
/// Thread-safe.</summary>
public sealed class ArchiveHold(AppendLog log, IDiskSpace space, ReplicaHostOptions options)
{
    private const int HeapDivisor = 8;

    private volatile IReadOnlyDictionary<int, ulong>? _released;
    private volatile IReadOnlyDictionary<int, ulong>? _uploaded;

    public bool IsActive => _released is not null;

    /// <param name="released">The last entry of each shard that the backup no longer needs, or null if there is no
    /// backup.</param>
    public void Update(IReadOnlyDictionary<int, ulong>? released) => _released = released;

    /// <param name="uploaded">The last entry of each shard in the repository. Only the controller knows them.</param>
    public void SetUploaded(IReadOnlyDictionary<int, ulong>? uploaded) => _uploaded = uploaded;

    /// <summary>Whether a backup is running, and has nothing of the shard yet.</summary>
    public bool Lacks(int shard) => _released?.ContainsKey(shard) == false;

    /// <summary>On the controller: whether losing the shard's log up to an entry could leave a gap.</summary>
    public bool Awaits(int shard, ulong index) =>
        _released is not null && (_uploaded is not { } uploaded || uploaded.GetValueOrDefault(shard, index) < index);

    /// <summary>The last entry of the shard that may be removed from the log.</summary>
    public ulong CutLimit(int shard) =>
        _released is { } released && log.IndexBytes < options.Heap.HeapBytes / HeapDivisor
        && !space.IsLow && space.HasRoomFor(options.DiskReserveBytes + log.DiskBytes)
            ? released.GetValueOrDefault(shard) : ulong.MaxValue;
}
