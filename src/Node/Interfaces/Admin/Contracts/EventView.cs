namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/events?after=SEQUENCE: what happened, oldest first.</summary>
public sealed record EventView
{
    public required long Sequence { get; init; }
    public required long UnixMs { get; init; }

    /// <summary>info, warning or error.</summary>
    public required string Severity { get; init; }

    /// <summary>A stable category to filter on, such as node, migration, recommendation or overload.</summary>
    public required string Kind { get; init; }

    /// <summary>What exactly happened, such as nodeDown or migrationDone; null for an event that is only text.
    /// </summary>
    public string? Type { get; init; }

    /// <summary>For people. Its wording can change between releases.</summary>
    public required string Text { get; init; }
    public string? Node { get; init; }
    public int? Shard { get; init; }
    public long? MigrationId { get; init; }

    /// <summary>The source node of a move.</summary>
    public string? From { get; init; }

    /// <summary>The destination node of a move.</summary>
    public string? To { get; init; }

    public IReadOnlyList<long>? RecommendationIds { get; init; }

    /// <summary>The new version of the policy or of the users.</summary>
    public long? Version { get; init; }

    public int? ReplicaCount { get; init; }

    /// <summary>The duration of a stall, a maintenance or a veto.</summary>
    public long? DurationMs { get; init; }

    public AuditView? Audit { get; init; }
}

/// <summary>Who asked for a change, as in the audit log.</summary>
public sealed record AuditView(string User, string Address, string Action, string Target, string Outcome);
