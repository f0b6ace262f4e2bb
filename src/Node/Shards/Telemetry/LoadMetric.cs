namespace ShardStore.Node.Shards.Telemetry;

/// <summary>What a series measures. Persisted: never renumber.</summary>
public enum LoadMetric : byte
{
    ReadsPerSecond = 1,
    WritesPerSecond = 2,

    /// <summary>In and out together, where they are not known apart.</summary>
    BytesPerSecond = 3,

    CpuMicrosPerSecond = 4,
    CpuShare = 5,
    MemoryShare = 6,
    NetworkBytesPerSecond = 7,
    DiskBytesPerSecond = 8,
    BytesInPerSecond = 9,
    BytesOutPerSecond = 10,

    /// <summary>CPU of a node that no shard accounts for.</summary>
    CpuUnattributedShare = 11,

    /// <summary>Reads and writes together, where they are not known apart.</summary>
    OpsPerSecond = 12,

    /// <summary>The mean of the 99th percentiles of those seconds in which a node served requests.</summary>
    RequestMicrosP99 = 13,

    ErrorsPerSecond = 14,
    MemoryBytes = 15,

    /// <summary>The used fraction of the disk that holds the data directory.</summary>
    DiskShare = 16,

    StoredBytes = 17,

    /// <summary>A tenant's work, including what was delayed or refused.</summary>
    DemandUnitsPerSecond = 18,

    ServedUnitsPerSecond = 19,

    /// <summary>A node's entry rate; see <see cref="Balancer.EntryLoad"/>.</summary>
    EntryRequestsPerSecond = 20,

    /// <summary>The learned speed of a node. It is recorded only if it has differed from 1.</summary>
    Speed = 21,
}
