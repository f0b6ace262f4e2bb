namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/slowlog: the slow commands of the cluster.</summary>
public sealed record SlowLogView
{
    /// <summary>The newest entry is first. Entries of the same second are ordered by duration.</summary>
    public required IReadOnlyList<SlowCommandView> Entries { get; init; }

    /// <summary>Nodes whose entries are missing, because they are down or did not respond.</summary>
    public required IReadOnlyList<string> MissingNodes { get; init; }
}

public sealed record SlowCommandView
{
    /// <summary>The node that received the command.</summary>
    public required string Node { get; init; }

    /// <summary>The id of the entry in the slow log of that node.</summary>
    public required long Id { get; init; }

    /// <summary>When the command was answered, rounded down to a second.</summary>
    public required long UnixMs { get; init; }

    /// <summary>The time from the arrival of the command to its reply, including replication.</summary>
    public required double DurationMs { get; init; }

    /// <summary>The command and its arguments, shortened as in SLOWLOG GET. A backslash is doubled, and bytes that are
    /// not visible text are written as \xNN.</summary>
    public required IReadOnlyList<string> Arguments { get; init; }

    /// <summary>The address of the client.</summary>
    public required string Client { get; init; }

    /// <summary>The name that the client has set with CLIENT SETNAME, or an empty string.</summary>
    public required string ClientName { get; init; }
}
