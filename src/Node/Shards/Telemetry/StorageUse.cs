namespace ShardStore.Node.Shards.Telemetry;

/// <summary>A node's limits for stored data and disk reads, and the state of its disk. A limit of 0 is no limit.
/// </summary>
/// <param name="Evicts">At its maxmemory, the node evicts keys instead of rejecting writes.</param>
/// <param name="DiskReadsMax">The keys per second that it can read from disk.</param>
public readonly record struct StorageUse(float MaxMemoryBytes, bool Evicts, float DiskReadsMax)
{
    /// <summary>What counts against maxmemory. The copies that a split is making do not.</summary>
    public float CountedBytes { get; init; }

    /// <summary>See <see cref="Storage.IStoreEngine.IndexShare"/>. It is sent only with
    /// <see cref="NodeUtilization.UnservedShare"/>.</summary>
    public float IndexShare { get; init; }

    public float DiskReadsPerSecond { get; init; }

    /// <summary>The mean time of the log syncs that have ended in this second. If none has, it is the time for which
    /// the present one has been stuck, or 0. A median would miss a disk that is throttled in time slices.
    /// </summary>
    public uint SyncMicrosMean { get; init; }
}
