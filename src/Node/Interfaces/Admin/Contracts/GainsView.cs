namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/gains: what balancing has gained and cost since the count of overloads began.</summary>
public sealed record GainsView
{
    public required OverloadTallyView Overloads { get; init; }

    /// <summary>The time in which a node needed more CPU than it has.</summary>
    public required OverloadTimeView OverCapacity { get; init; }

    /// <summary>The time in which a node was over the policy's threshold.</summary>
    public required OverloadTimeView OverThreshold { get; init; }

    public required MoveTotalsView Moves { get; init; }

    /// <summary>In the order of their starts.</summary>
    public required IReadOnlyList<AnnouncedEventView> Events { get; init; }
}

/// <summary>Summed over all nodes. The time without moves is an estimate, and the avoided time is negative if the moves
/// have done harm.</summary>
public sealed record OverloadTimeView(double Seconds, double SecondsWithoutMoves, double SecondsAvoided);

/// <summary>What the balancer has started by its own choice, which excludes drains, maintenance and repairs.</summary>
public sealed record MoveTotalsView
{
    public required int LeaderTransfers { get; init; }
    public required int ReplicaMoves { get; init; }
    public required int SplitsAndMerges { get; init; }
    public required int Failures { get; init; }
    public required long CopiedBytes { get; init; }
    public required double CopySeconds { get; init; }
}

/// <summary>An event of a load profile, or the next occurrence of a window.</summary>
public sealed record AnnouncedEventView
{
    public required string Name { get; init; }

    /// <summary>What its profile names, in words.</summary>
    public required string Scope { get; init; }

    public required long StartUnixMs { get; init; }
    public required long EndUnixMs { get; init; }
    public required double Factor { get; init; }

    /// <summary>ready, preparing, notReady, ended or absent.</summary>
    public required string State { get; init; }

    public required string Reason { get; init; }
}
