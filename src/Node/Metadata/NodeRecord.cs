using System.Text.Json.Serialization;
using ShardStore.Engine;

namespace ShardStore.Node.Metadata;

/// <summary>A member. Host and Port are what clients are told, PeerHost and PeerPort what other nodes dial.</summary>
public sealed record NodeRecord(
    int Number, string Name, string HexId, string Host, int Port, int PeerPort, int AdminPort, string Zone,
    double CapacityCores, bool Draining)
{
    public string PeerHost { get; init; } = "";

    /// <summary>What the node drew when it entered; empty for founding nodes.</summary>
    public string EntryNonce { get; init; } = "";

    /// <summary>Of the data directory that the node has for life; empty until it has reported it.</summary>
    public string DiskId { get; init; } = "";

    /// <summary>The <see cref="CommandLevel"/> that the node has reported (0 for release 1.0.0), or the cluster's
    /// finalized level once there is one.</summary>
    public int Level { get; init; }

    /// <summary>What clients are told to dial that came over TLS; 0 = the node has no such port.</summary>
    public int TlsPort { get; init; }

    /// <summary>The admin API answers https only.</summary>
    public bool IsAdminTls { get; init; }

    /// <summary>Port of the admin API at <see cref="PeerHost"/>, where clients are told an address that means another
    /// machine to other nodes, as 127.0.0.1 does between containers; else 0.</summary>
    public int InnerAdminPort { get; init; }

    /// <summary>Null until it has reported them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public NodeLimits? Limits { get; init; }

    /// <summary>Until this Unix time the node leads no shard, receives no replica and is not repaired.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long MaintenanceUntilMs { get; init; }

    /// <summary>A recovery has removed the node, although it still had replicas.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsLost { get; init; }

    public bool IsInMaintenance(long unixMs) => unixMs < MaintenanceUntilMs;

    /// <summary>Where other nodes reach the admin API.</summary>
    public HostPort AdminOfNode() =>
        InnerAdminPort == 0 ? new HostPort(Host, AdminPort) : new HostPort(PeerHost, InnerAdminPort);
}

/// <summary>What a node has beside its cores. A rate of 0 has no limit.</summary>
/// <param name="DiskBytes">Of the file system that holds its data directory.</param>
public sealed record NodeLimits(
    long DiskBytes, long DiskReserveBytes, long StoreMemoryBytes, double DiskWriteBytesPerSecond,
    double NetworkBytesPerSecond);
