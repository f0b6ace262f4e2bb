namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/forecasts/nodes/{name}: what lies ahead of a node's CPU. All shares are of its capacity.
/// </summary>
public sealed record NodeForecastView
{
    public required string Node { get; init; }

    /// <summary>What is forecast; cpuShare.</summary>
    public required string Metric { get; init; }

    public required double StepSeconds { get; init; }

    /// <summary>Start of the first step.</summary>
    public required long StartUnixMs { get; init; }

    /// <summary>Load of the last second, as GET /api/v1/nodes has it; null: not known.</summary>
    public double? Measured { get; init; }

    /// <summary>The age of the node's latest sample.</summary>
    public long? SampleAgeMs { get; init; }

    /// <summary>Load that lasts, which is planned with: the middle of the last seconds, moves in flight counted as
    /// done.</summary>
    public required double Current { get; init; }

    /// <summary>The share that the policy lets no node pass.</summary>
    public required double Threshold { get; init; }

    /// <summary>Step by step.</summary>
    public required IReadOnlyList<double> Median { get; init; }

    /// <summary>Upper end of the error band, step by step, and its level: 0.9, or that which the planner acts on where
    /// it is higher.</summary>
    public required IReadOnlyList<double> High { get; init; }

    public required double HighLevel { get; init; }

    /// <summary>Lower end of the band, as far below the median as the upper one is above it; its level is 1 less
    /// <see cref="HighLevel"/>.</summary>
    public IReadOnlyList<double> Low { get => field ?? []; init; }

    /// <summary>What was measured, as far back as the forecast goes ahead.</summary>
    public NodePastView? Past { get; init; }

    /// <summary>What left the node or came to it in that time, and what is about to; oldest first.</summary>
    public IReadOnlyList<NodeMoveView> Moves { get => field ?? []; init; }

    /// <summary>What it is likely to reach within the horizon, the present included.</summary>
    public double? Peak { get; init; }

    /// <summary>Of passing the threshold within the horizon, in whichever step.</summary>
    public required double OverloadProbability { get; init; }

    /// <summary>When it is as likely as not to have passed it; null if it never is.</summary>
    public long? BreachUnixMsP50 { get; init; }

    /// <summary>When the chance of having passed it is one that a planner acts on.</summary>
    public long? BreachUnixMsAct { get; init; }

    /// <summary>The older name of the same.</summary>
    public long? BreachUnixMsP90 => BreachUnixMsAct;

    /// <summary>End of the step with most of the overload that is expected, of the nearest such one; now, if it is
    /// here.</summary>
    public required long PeakUnixMs { get; init; }

    /// <summary>Who makes the median load of that step, the largest first, with what belongs to no shard. The shares
    /// add up to it.</summary>
    public required IReadOnlyList<ShardPartView> Parts { get; init; }

    public required double BackgroundShare { get; init; }

    /// <summary>The part of <see cref="Median"/> that is work for the node's own clients, such as forwarding. It is
    /// empty if no node has any.</summary>
    public IReadOnlyList<double> Entry { get => field ?? []; init; }

    /// <summary>Part of the load that rests on shards with too little history.</summary>
    public required double UntrustedShare { get; init; }

    /// <summary>Null until the controller has compared a forecast with a measurement.</summary>
    public ForecastAccuracyView? Accuracy { get; init; }

    /// <summary>All else that the node has a limit of; null from a release that does not tell.</summary>
    public IReadOnlyList<ResourceForecastView>? Resources { get; init; }
}

/// <summary>In shares of what the node has. <paramref name="Resource"/>: memory, disk, diskWrites or network.</summary>
public sealed record ResourceForecastView(
    string Resource, double Current, double Peak, double Threshold, long? BreachUnixMsP50)
{
    /// <summary>In bytes, or per second for a rate.</summary>
    public double? Capacity { get; init; }

    /// <summary>True for memory that the stores cannot fill, because they reach their budget first.</summary>
    public bool IsBounded { get; init; }

    /// <summary>On the steps of the CPU's forecast, and with its levels.</summary>
    public IReadOnlyList<double> Median { get => field ?? []; init; }

    public IReadOnlyList<double> Low { get => field ?? []; init; }

    public IReadOnlyList<double> High { get => field ?? []; init; }

    public NodePastView? Past { get; init; }

    public ForecastAccuracyView? Accuracy { get; init; }
}

/// <summary>How earlier forecasts compare with the measurements. Errors are mean absolute errors, in shares of the
/// capacity. <paramref name="PresentError"/> is that of expecting no change, and <paramref name="Coverage"/> the share
/// of the measurements within the range.</summary>
public sealed record ForecastAccuracyView(
    double LeadSeconds, int Comparisons, double Error, double PresentError, double Coverage);

/// <summary>A shard's part of a node's load.</summary>
public sealed record ShardPartView(int Shard, bool Leads, double Share);

/// <summary>A share of the capacity, one value a step; null where nothing was measured.</summary>
public sealed record NodePastView(long StartUnixMs, int StepSeconds, IReadOnlyList<double?> Values);

/// <summary>A move on the line of a node. <paramref name="State"/>: done, running, planned, or proposed where it does
/// not start by itself. <paramref name="Kind"/>: leaderTransfer or replicaMove.</summary>
public sealed record NodeMoveView(long UnixMs, string State, int Shard, string Kind, string From, string To);
