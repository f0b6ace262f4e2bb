namespace ShardStore.Node.Shards.Telemetry;

/// <summary>What the node's own parts count for the sampler. Any thread may add; one add a log sync, not one a request,
/// keeps the shared cache lines quiet.</summary>
public sealed class NodeCounters
{
    public LatencyHistogram FsyncLatency { get; } = new();

    /// <summary>For requests that no shard's meter sees; the sampler merges the meters in.</summary>
    public LatencyHistogram RequestLatency { get; } = new();

    /// <summary>Bytes from and to clients and other nodes so far.</summary>
    public Func<(long In, long Out)> Network { get; init; } = () => (0, 0);

    /// <summary>Used part of the data directory's disk, and whether so little is left that writes are refused.
    /// </summary>
    public Func<(double UsedShare, bool IsLow)> Disk { get; init; } = () => (0, false);

    /// <summary>The node's limits, which the sampler completes with its measurements.</summary>
    public Func<StorageUse> Storage { get; init; } = () => default;

    /// <summary>When the sync that is in progress began, in monotonic microseconds; 0 if there is none.</summary>
    public Func<long> SyncingSince { get; init; } = () => 0;

    /// <summary>Error replies to clients so far, without redirects. CONFIG RESETSTAT sets the count back.</summary>
    public Func<long> Errors { get; init; } = () => 0;

    /// <summary>The Raft entries that the node's replicas have applied so far.</summary>
    public Func<long> LogEntries { get; init; } = () => 0;

    public Func<CertificateExpiry> Certificate { get; init; } = () => default;

    public Func<EntryCounts> Entry { get; init; } = () => default;

    /// <summary>Stores and log segments that are damaged and not repaired yet.</summary>
    public Func<int> Damaged { get; init; } = () => 0;

    /// <summary>Of the threads that serve the shards, since they started: the CPU time they got, and the time they were
    /// at work. Unit: microseconds.</summary>
    public Func<(long CpuMicros, long BusyMicros)> ServingThreads { get; init; } = () => (0, 0);
}
