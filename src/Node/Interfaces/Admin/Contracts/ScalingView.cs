namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/scaling. The schedule is empty while scaling is off, and until the controller has
/// measured the cost of requests.</summary>
public sealed record ScalingView(string Mode, int Nodes, int MinNodes, long UnixMs)
{
    public int? MaxNodes { get; init; }

    /// <summary>kubernetes, command or webhook.</summary>
    public string? Provider { get; init; }

    public int? DesiredNodes { get; init; }

    public double? LeadSeconds { get; init; }

    public required IReadOnlyList<ScalePeriodView> Schedule { get; init; }

    /// <summary>The resource that the present nodes run out of first, or else the one that comes closest.</summary>
    public string? ScarcestResource { get; init; }

    /// <summary>When that happens. Null if it is not expected within the schedule.</summary>
    public long? ShortageUnixMs { get; init; }

    /// <summary>Compared with keeping the schedule's largest size throughout.</summary>
    public double? PlannedNodeHoursSaved { get; init; }

    /// <summary>In the last forecast season, normally a day, compared with the largest size in that time.</summary>
    public double? NodeHoursSaved { get; init; }

    public ScaleOperationView? Operation { get; init; }

    public string? WaitsBecause { get; init; }

    public string? Problem { get; init; }

    /// <summary>All of the above except for the schedule, for people.</summary>
    public IReadOnlyList<string> Sentences { get; init; } = [];
}

public sealed record ScalePeriodView(long FromUnixMs, long ToUnixMs, int Nodes, string Cause, string Reason);

/// <summary>The stage is starting, filling, draining or stopping.</summary>
public sealed record ScaleOperationView(long Id, string Stage, int Nodes, string Reason, long SinceUnixMs)
{
    public string? Node { get; init; }
}

/// <summary>GET /api/v1/removals/{number}. A node that was declared lost does not count as removed.</summary>
public sealed record RemovalView(string ClusterId, bool IsRemoved);
