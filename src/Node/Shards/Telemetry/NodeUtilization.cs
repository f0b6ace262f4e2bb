namespace ShardStore.Node.Shards.Telemetry;

/// <summary>One sample of one node: what its load costs it. Travels as the fixed part of a utilization block.</summary>
public readonly record struct NodeUtilization(int Node, uint Sequence)
{
    /// <summary>Process CPU as a share of the node's configured capacity; 1 = all of it.</summary>
    public float CpuShare { get; init; }

    /// <summary>The part of <see cref="CpuShare"/> that shards account for. The rest is unattributed, and said so.
    /// </summary>
    public float CpuAttributedShare { get; init; }

    /// <summary>Resident memory.</summary>
    public long MemoryBytes { get; init; }

    /// <summary>Resident memory as a share of what the process may use (container limit, else the machine).</summary>
    public float MemoryShare { get; init; }

    /// <summary>Used part of the disk that holds the data directory. Travels with three digits.</summary>
    public float DiskShare { get; init; }

    /// <summary>So little disk is left that this node refuses writes.</summary>
    public bool IsDiskLow { get; init; }

    /// <summary>Something on the disk is damaged and not repaired yet.</summary>
    public bool IsDamaged { get; init; }

    public float DiskReadBytesPerSecond { get; init; }
    public float DiskWriteBytesPerSecond { get; init; }
    public float NetworkInBytesPerSecond { get; init; }
    public float NetworkOutBytesPerSecond { get; init; }
    public uint FsyncMicrosP99 { get; init; }
    public uint RequestMicrosP99 { get; init; }
    public float ReadsPerSecond { get; init; }
    public float WritesPerSecond { get; init; }

    /// <summary>The uncompressed size of the live keys and values of the node's replicas.</summary>
    public float StoredBytes { get; init; }

    /// <summary>The size of those replicas' files.</summary>
    public float DiskBytes { get; init; }

    /// <summary>Error replies to clients, without redirects.</summary>
    public float ErrorsPerSecond { get; init; }

    public EntryWork? Entry { get; init; }

    /// <inheritdoc cref="Balancer.NodeLoad.IsStarting"/>
    public bool IsStarting { get; init; }

    /// <inheritdoc cref="Balancer.NodeLoad.Loops"/>
    public int Loops { get; init; }

    /// <inheritdoc cref="Balancer.NodeLoad.LogEntriesPerSecond"/>
    public float LogEntriesPerSecond { get; init; }

    public StorageUse Storage { get; init; }

    public HealthReport? Health { get; init; }

    /// <summary>The requests that pile up, as a share of those that were served. A node reports it only once the
    /// upgrade to 1.6.0 is finalized.</summary>
    public float? UnservedShare { get; init; }

    /// <summary>It is sent only together with <see cref="UnservedShare"/>.</summary>
    public CertificateExpiry Certificate { get; init; }

    public float OpsPerSecond => ReadsPerSecond + WritesPerSecond;
}
