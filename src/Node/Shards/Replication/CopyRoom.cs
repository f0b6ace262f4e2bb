using ShardStore.Storage.Space;

namespace ShardStore.Node.Shards.Replication;

/// <summary>Reserves disk space for the checkpoints that a loop receives. An offer has only the size before
/// compression. A copy for which that is too much reserves its space as it arrives, and if it runs out, the next offer
/// is accepted only when the size that it was heading for is free. Owned by the loop.</summary>
internal sealed class CopyRoom(ReplicaHost host)
{
    /// <summary>The first segments of a store are often not compressed, so less says nothing about the rest.</summary>
    private const long SampleBytes = 32 << 20;

    /// <summary>For each replica whose copy did not fit: its bytes on disk per offered byte, or 0 if unknown.</summary>
    private readonly Dictionary<ReplicaGroup, double> _lacking = [];

    public bool Lacks(ReplicaGroup group) => _lacking.ContainsKey(group);

    /// <summary>A replica that is behind must be able to catch up on a nearly full disk, above all with a checkpoint
    /// that is smaller than the store that it replaces.</summary>
    public static DiskUse UseOf(ReplicaGroup group, SnapshotOffer offer) =>
        offer.TotalBytes < group.Machine.Store.LiveBytes ? DiskUse.Compaction
        : group.Shard is null || group.Raft.Configuration.Voters.Contains(group.Raft.Self) ? DiskUse.Deletion
        : DiskUse.Copy;

    /// <summary>Returns null if the copy has to wait.</summary>
    public DiskClaim? TryReserve(ReplicaGroup group, SnapshotOffer offer)
    {
        var (claim, use, ratio) = (new DiskClaim(host.Space), UseOf(group, offer), _lacking.GetValueOrDefault(group));
        var leastBytes = Math.Min(offer.TotalBytes, Math.Max(SampleBytes, (long)(ratio * offer.TotalBytes)));
        if (claim.TryCover(offer.TotalBytes, use) || claim.TryCover(leastBytes, use))
        {
            _lacking.Remove(group);
            return claim;
        }
        if (_lacking.TryAdd(group, 0))
            Report(group, offer);
        return null;
    }

    /// <param name="group">The replica whose copy has run out of room.</param>
    /// <param name="offer">That copy.</param>
    /// <param name="chunks">How many chunks had arrived.</param>
    /// <param name="diskBytes">Their size on disk.</param>
    public void OnExhausted(ReplicaGroup group, SnapshotOffer offer, int chunks, long diskBytes)
    {
        _lacking[group] = diskBytes / Math.Max(1, (double)offer.TotalBytes * chunks / offer.ChunkCount);
        Report(group, offer);
    }

    public void Tick()
    {
        if (_lacking.Count == 0)
            return;
        foreach (var group in _lacking.Keys.Where(group => group.Stopped).ToArray())
            _lacking.Remove(group);
    }

    private void Report(ReplicaGroup group, SnapshotOffer offer) => host.NoteBackground(
        group, "receiving a checkpoint", new IOException(
            $"The disk has no room for {offer.TotalBytes >> 20} MiB before compression; the copy waits until it has."));
}
