using System.Text.Json.Serialization;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Questions;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Standby;

/// <summary>What the controller of a standby last found out.</summary>
/// <param name="StartedMs">Identifies the standby, which starts again when it is reseeded.</param>
/// <param name="ArchivedMs">The newest restorable time of the repository, or 0.</param>
/// <param name="ReplayedMs">Every shard has reached this time on some node. It is 0 while one is not loaded.</param>
public sealed record StandbyProgress(long StartedMs, long ArchivedMs, long ReplayedMs)
{
    /// <summary>When a content hash was last found equal to that of the primary, or 0.</summary>
    public long VerifiedMs { get; init; }

    /// <summary>The primary has been demoted, and the repository has all its writes.</summary>
    public bool IsFinal { get; init; }

    /// <summary>The number of replicas that the nodes have loaded.</summary>
    public int Loaded { get; init; }

    /// <summary>What the nodes have read from the repository since they started.</summary>
    public long BytesRead { get; init; }

    /// <summary>A problem of a shard that no node can replay any further.</summary>
    public string? Obstacle { get; init; }

    public string? Problem { get; init; }
}

/// <summary>What a node of a standby has replayed. <paramref name="Problem"/> concerns all its shards.</summary>
internal sealed record FollowerReport(ReplayReport[] Shards, string? Problem, long BytesRead);

/// <param name="Id">That of the <see cref="StandbyShard"/>.</param>
/// <param name="UntilMs">The time that the store has reached, or 0 if it is not loaded.</param>
internal sealed record ReplayReport(int Id, long UntilMs)
{
    public long Bytes { get; init; }

    public long VerifiedMs { get; init; }

    public string? Problem { get; init; }

    /// <summary>Is set once the store is durable at the time of a promotion.</summary>
    public FinalState? Final { get; init; }
}

/// <param name="Index">The last entry that was applied.</param>
/// <param name="ClockMs">The shard's time.</param>
/// <param name="ContentHash">That of the store.</param>
/// <param name="Prepared">The transactions that wait for their decisions.</param>
/// <param name="Decisions">The transactions that this shard has recently decided to commit.</param>
internal sealed record FinalState(ulong Index, long ClockMs, ulong ContentHash, long[] Prepared, long[] Decisions)
{
    /// <summary>Is set for a restore.</summary>
    public RestoredKeys? Keys { get; init; }
}

/// <summary>A replica on a node that rejects writes. <paramref name="IsQuiet"/> means that it leads, and has applied
/// every write and every transaction that it has accepted.</summary>
internal sealed record QuietReport(ReplicaReport Replica, bool IsQuiet, bool HasKeys);

internal static class StandbyQuestions
{
    /// <summary>Passes on the controller's latest findings, and asks for the node's part of the next ones.</summary>
    public static Question<StandbyProgress, FollowerReport> Report { get; } =
        Formats.Json<StandbyProgress, FollowerReport>(ControlKind.ReportStandby, () => StandbyJson.Default, true);

    /// <summary>Is refused until the node has applied the change with this <see cref="RoleRecord.QuietId"/>.</summary>
    public static Question<long, QuietReport[]> Quiet { get; } =
        Formats.Json<long, QuietReport[]>(ControlKind.ReportQuiet, () => StandbyJson.Default, isLarge: true);
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, IgnoreReadOnlyProperties = true)]
[JsonSerializable(typeof(StandbyProgress))]
[JsonSerializable(typeof(FollowerReport))]
[JsonSerializable(typeof(QuietReport[]))]
[JsonSerializable(typeof(ReplayPosition))]
internal sealed partial class StandbyJson : JsonSerializerContext;
