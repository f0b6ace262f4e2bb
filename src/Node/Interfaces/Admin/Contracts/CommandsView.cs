namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/commands: the statistics of each command, summed over the nodes.</summary>
public sealed record CommandsView
{
    /// <summary>When the counters were read.</summary>
    public required long UnixMs { get; init; }

    /// <summary>The most called command is first. Each node counts from its start or from CONFIG RESETSTAT.</summary>
    public required IReadOnlyList<CommandView> Commands { get; init; }

    public required TransactionsView Transactions { get; init; }

    /// <summary>Nodes that are not counted, because they are down or did not respond.</summary>
    public required IReadOnlyList<string> MissingNodes { get; init; }
}

/// <summary>The transactions across shards since the start of the nodes.</summary>
public sealed record TransactionsView
{
    /// <summary>The number of requests that were answered.</summary>
    public long Completed { get; init; }

    /// <summary>How often a request was repeated after a conflict.</summary>
    public long Retries { get; init; }

    /// <summary>The number of requests of any kind that had to wait for a lock.</summary>
    public long LockWaits { get; init; }

    /// <summary>The age of the oldest intent that is not resolved yet, or 0.</summary>
    public long OldestIntentMs { get; init; }

    public static TransactionsView Sum(TransactionsView one, TransactionsView other) => new()
    {
        Completed = one.Completed + other.Completed,
        Retries = one.Retries + other.Retries,
        LockWaits = one.LockWaits + other.LockWaits,
        OldestIntentMs = Math.Max(one.OldestIntentMs, other.OldestIntentMs),
    };
}

public sealed record CommandView
{
    /// <summary>The name in lowercase, such as get or config|set.</summary>
    public required string Name { get; init; }

    /// <summary>The number of calls that were accepted.</summary>
    public required long Calls { get; init; }

    /// <summary>The number of accepted calls that ended with an error reply.</summary>
    public required long FailedCalls { get; init; }

    /// <summary>The number of calls that were rejected before they ran.</summary>
    public required long RejectedCalls { get; init; }

    /// <summary>The total time from the arrival of the calls to their replies, including replication.</summary>
    public required long TotalMicros { get; init; }

    /// <summary>A histogram of that time, in ascending order and without empty buckets.</summary>
    public required IReadOnlyList<LatencyBucketView> Latency { get; init; }
}

/// <summary>The number of replies that took at most that long, and more than half as long.</summary>
public sealed record LatencyBucketView(long MicrosMax, long Count);
