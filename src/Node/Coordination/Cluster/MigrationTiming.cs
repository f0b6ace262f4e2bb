namespace ShardStore.Node.Coordination.Cluster;

/// <summary>How fast a migration goes and when it gives up.</summary>
public sealed record MigrationTiming
{
    /// <summary>Between two looks at the shard's leader while nothing changes. Unit: ms. Default 100.</summary>
    public int PollMs { get; init; } = 100;

    /// <summary>Looks without a pause at the begin of each stage: most end within them. Default 20.</summary>
    public int QuickLooks { get; } = 20;

    /// <summary>Entries the destination may lag to count as caught up. Default 200.</summary>
    public ulong LagEntriesMax { get; init; } = 200;

    /// <summary>Shares of reads given to the destination, one after the other. Unit: percent.</summary>
    public IReadOnlyList<int> ReadPercents { get; } = [5, 25, 50, 100];

    /// <summary>Time at each share. Unit: ms. Default 1,000: the next sample of the destination's latency has come.
    /// </summary>
    public int ReadStepMs { get; init; } = 1_000;

    /// <summary>Longest without progress in a stage before the move is rolled back. Unit: s. Default 120.</summary>
    public int StageSecondsMax { get; init; } = 120;

    /// <summary>The destination's request p99 above which reads turn back to the leader. Unit: ms. Default 250.
    /// </summary>
    public int LatencyGateMsP99 { get; } = 250;

    /// <summary>The destination's request p99 up to which it takes all reads at once. Unit: ms. Default 50.</summary>
    public int LatencyGoodMsP99 { get; } = 50;

    /// <summary>Longest the destination may be away before the move is rolled back. Unit: s. Default 30: a restart
    /// ends sooner, and the move goes on.</summary>
    public int TargetDownSecondsMax { get; } = 30;

    /// <summary>Longest to wait for the source to delete its copy. Unit: s. Default 60; a source that is away deletes
    /// it when it comes back, since the shard map no longer names it.</summary>
    public int RetiringSecondsMax { get; } = 60;

    /// <summary>Longest to wait for the destination's hash at a marker before a new marker is set. Unit: ms.
    /// Default 3,000.</summary>
    public int MarkerMs { get; } = 3_000;

    /// <summary>How long a group's members differ from the record before they are put right. Unit: ms. Default 5,000:
    /// longer than a node's record is behind, so that nothing is done twice.</summary>
    public int StrayMs { get; init; } = 5_000;
}
