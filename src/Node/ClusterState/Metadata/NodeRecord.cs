using System.Text.Json.Serialization;
using ShardStore.Engine;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>A cluster member. Clients connect to Host and Port, and other nodes to PeerHost and PeerPort.</summary>
public sealed record NodeRecord(
    int Number, string Name, string HexId, string Host, int Port, int PeerPort, int AdminPort, string Zone,
    double CapacityCores, bool Draining)
{
    public string PeerHost { get; init; } = "";

    /// <summary>Null if the node has reported none. <see cref="Regions"/> has the effective one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Region { get; init; }

    /// <summary>A random value that the node chose when it joined. It is empty for the initial nodes.</summary>
    public string EntryNonce { get; init; } = "";

    /// <summary>The permanent id of the node's data directory. It is empty until the node has reported it.</summary>
    public string DiskId { get; init; } = "";

    /// <summary>The <see cref="CommandLevel"/> that the node has reported (0 for release 1.0.0), or the cluster's
    /// finalized level once there is one.</summary>
    public int Level { get; init; }

    /// <summary>The port that is advertised to TLS clients, or 0 if the node has none.</summary>
    public int TlsPort { get; init; }

    /// <summary>The admin API answers https only.</summary>
    public bool IsAdminTls { get; init; }

    /// <summary>The port of the admin API at <see cref="PeerHost"/>. It is 0 unless other nodes cannot use the address
    /// that is advertised to clients, such as 127.0.0.1 between containers.</summary>
    public int InnerAdminPort { get; init; }

    /// <summary>Null until the node has reported its limits.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NodeLimits? Limits { get; init; }

    /// <summary>Until this Unix time the node leads no shard, receives no replica and is not repaired.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long MaintenanceUntilMs { get; init; }

    /// <summary>A recovery has removed the node, although it still had replicas.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLost { get; init; }

    /// <summary>The node has lost its data, and another one has taken its name. It is drained and then removed.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsReplaced { get; init; }

    /// <summary>The record stands in for an initial node that has never registered, so it has no address, and its name,
    /// zone and capacity are made up. Clients do not see it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsAbsent { get; init; }

    public bool IsInMaintenance(long unixMs) => unixMs < MaintenanceUntilMs;

    /// <summary>Where other nodes reach the admin API.</summary>
    public HostPort AdminOfNode() =>
        InnerAdminPort == 0 ? new HostPort(Host, AdminPort) : new HostPort(PeerHost, InnerAdminPort);
}

/// <summary>A node's resources other than CPU. A rate of 0 has no limit.</summary>
/// <param name="DiskBytes">The size of the file system that holds its data directory.</param>
public sealed record NodeLimits(
    long DiskBytes, long DiskReserveBytes, long StoreMemoryBytes, double DiskWriteBytesPerSecond,
    double NetworkBytesPerSecond);
