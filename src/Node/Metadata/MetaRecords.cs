using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ShardStore.Balancer;

namespace ShardStore.Node.Metadata;

/// <summary>The cluster as a whole. <paramref name="NextReplica"/> numbers replicas and is never reused.</summary>
public sealed record ClusterRecord(
    string ClusterId, long FoundedMs, long Epoch, ulong NextReplica, long NextMigration, long NextEvent)
{
    /// <summary>Nodes 1 to that many founded the cluster.</summary>
    public int FoundingNodes { get; init; }

    /// <summary>Recommendations that have been numbered; a number is never used again.</summary>
    public long Recommendations { get; init; }

    /// <summary>0 until it is set; see <see cref="MetaState.ReplicaCount"/>. It is left out until then, so that nodes
    /// of earlier releases store the same bytes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int ReplicaCount { get; init; }

    /// <summary>The values of CONFIG SET that apply to all nodes, sorted by name.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public IReadOnlyList<KeyValuePair<string, string>>? Parameters { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ParametersVersion { get; init; }

    /// <summary>These three are 0 until the first split or merge; see <see cref="MetaState.LastShard"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int LastShard { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int FoundingShards { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int FoundingReplicas { get; init; }

    /// <summary>The cluster was bootstrapped without a choice of the number of shards.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool SplitsByDefault { get; init; }

    /// <inheritdoc cref="MetaState.FinalizedLevel"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int FinalizedLevel { get; init; }
}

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

public sealed record ReplicaRecord(ulong ReplicaId, int Node, bool IsVoter, int ReadWeight);

/// <summary>A shard. <paramref name="Founders"/> are the replicas it was born with: only they may start from an
/// empty log as voters.</summary>
public sealed record ShardRecord(
    int Id, int FirstSlot, int LastSlot, ImmutableArray<ReplicaRecord> Replicas, ImmutableArray<ulong> Founders,
    int LeaderNode, ulong LeaderTerm)
{
    /// <summary>What operators and overloads have moved, and evening out leaves alone; null if nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImmutableArray<DeliberateMove>? DeliberateMoves { get; init; }

    /// <summary>Since when its reads are spread over its voters; 0 if they are not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long SpreadSinceMs { get; init; }

    public Engine.ShardRange Range() => new(Id, FirstSlot, LastSlot);
}

/// <summary>A recommendation being carried out, or how it ended.</summary>
public sealed record MigrationRecord
{
    public required long Id { get; init; }
    public required MoveKind Kind { get; init; }
    public required int Shard { get; init; }
    public required int From { get; init; }
    public required int To { get; init; }
    public ulong FromReplica { get; init; }
    public ulong ToReplica { get; init; }
    public required MigrationStage Stage { get; init; }
    public required long StartedMs { get; init; }
    public required long StageSinceMs { get; init; }
    public long EndedMs { get; init; }
    public int ReadPercent { get; init; }
    public long Bytes { get; init; }

    /// <summary>What of <see cref="Bytes"/> went over the wire, compressed.</summary>
    public long WireBytes { get; init; }
    public ulong ContentHash { get; init; }
    public string Reason { get; init; } = "";
    public string Error { get; init; } = "";
    public double Urgency { get; init; }

    /// <summary>Version of the policy that called for it; null: an operator did.</summary>
    public long? PolicyVersion { get; init; }

    /// <summary>Number of the recommendation that it carries out; null: none.</summary>
    public long? Recommendation { get; init; }

    public bool IsOver => Stage is MigrationStage.Done or MigrationStage.Failed;
}

/// <summary>A policy document as it was set; version 0 is the built-in default.</summary>
public sealed record PolicyRecord(long Version, long SetMs, string Json);

/// <summary>The cluster's users as its state has them: the rules of each by name. <paramref name="Version"/> grows by
/// one with each change.</summary>
public sealed record UserRecords(long Version, ImmutableSortedDictionary<string, string> Rules)
{
    /// <summary>Names and rules of all users together: goes between nodes in one message. Unit: characters.</summary>
    public const int LengthMax = 256 * 1024;

    public int Length => Rules.Sum(pair => pair.Key.Length + pair.Value.Length);
}
