using System.Text.Json.Serialization;

namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/changes.</summary>
public sealed record ChangeStreamView
{
    public required string Name { get; init; }
    public required string Match { get; init; }

    /// <summary>Null if all databases are captured.</summary>
    public int? Database { get; init; }

    public required bool HasValues { get; init; }
    public required long RetentionSeconds { get; init; }
    public required long BytesMax { get; init; }
    public required long BacklogBytesMax { get; init; }

    /// <summary>The slots whose leaders have answered, and have reached the streams.</summary>
    public required int ConnectedSlots { get; init; }

    public required long BacklogBytes { get; init; }

    /// <summary>The age of the oldest change that has not reached its stream.</summary>
    public required double DelaySeconds { get; init; }

    public string? Problem { get; init; }
    public required IReadOnlyList<ChangePartitionView> Partitions { get; init; }

    /// <summary>Summed over the partitions. The one that is furthest behind is first.</summary>
    public required IReadOnlyList<ChangeGroupView> Groups { get; init; }
}

/// <summary>One stream key. It has only its name if its shard has not answered.</summary>
public sealed record ChangePartitionView(string Key)
{
    public long? Length { get; init; }
    public long? Bytes { get; init; }
    public long? LastSequence { get; init; }
}

/// <param name="Name">The consumer group.</param>
/// <param name="Lag">The entries from the oldest that it has not read or acknowledged to the end.</param>
/// <param name="LagSeconds">The age of that entry.</param>
/// <param name="Missed">The entries that were trimmed before it read or acknowledged them.</param>
/// <param name="LimitShare">How much of the retention or the size its lag takes. At 1, entries are trimmed.</param>
public sealed record ChangeGroupView(string Name, long Lag, double LagSeconds, long Missed, double LimitShare);

/// <summary>PUT /api/v1/changes/{name}.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ChangeStreamRequest
{
    public const int RetentionSecondsMin = 10;
    public const int RetentionSecondsMax = 3_650 * 86_400;
    public const long BytesMin = 1 << 20;
    public const long BytesLimit = 1L << 40;
    public const long BacklogBytesLimit = 1L << 30;
    public const int MatchLengthMax = 1024;

    public string? Match { get; init; }
    public int? Database { get; init; }
    public bool? AllDatabases { get; init; }
    public bool? HasValues { get; init; }
    public int? Partitions { get; init; }
    public long? RetentionSeconds { get; init; }
    public long? BytesMax { get; init; }
    public long? BacklogBytesMax { get; init; }

    /// <summary>Continues the streams that a restore or a deleted definition has left in the keys.</summary>
    public bool? Adopt { get; init; }
}
