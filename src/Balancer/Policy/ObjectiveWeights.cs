namespace ShardStore.Balancer;

/// <summary>What the planner minimises. Only the ratios between them matter; each 0–10.</summary>
public sealed record ObjectiveWeights
{
    /// <summary>Weight of overload. Default 1. With 0 only drains are proposed.</summary>
    public double Availability { get; init; } = 1;

    /// <summary>Weight of slow requests. Default 1.</summary>
    public double Performance { get; init; } = 1;

    /// <summary>Weight of bytes sent and leaderships passed on. Default 1.</summary>
    public double Cost { get; init; } = 1;
}
