using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ShardStore.Balancer;

namespace ShardStore.Node.ClusterState.Metadata;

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

    /// <summary>Is set if the founders do not start empty, but from the stores of a promoted standby.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ShardSeed? Seed { get; init; }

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
