namespace ShardStore.Balancer;

/// <summary>What the tuning agent aims for, and how far it may depart from the rest of the policy.</summary>
public sealed record AgentRules
{
    public static readonly AgentRules Default = new();

    /// <summary>A node is degraded while its p99 latency exceeds this. Unit: ms. Default 10, which the planner also
    /// regards as slow. Range 0.1–10,000.</summary>
    public double LatencyTargetMs { get; init; } = 10;

    /// <summary>The agent does not lower the CPU threshold below this. Default 0.4. Range 0.2–1.</summary>
    public double ThresholdMin { get; init; } = 0.4;

    /// <summary>How far the agent may raise the CPU threshold above the policy's. Default 0, because an operator may
    /// keep headroom for failures, which latency does not reveal. Range 0–0.5.</summary>
    public double ThresholdRaiseMax { get; init; }

    /// <summary>The largest factor by which the agent may raise the price of a move. Default 10. Range 1–100.</summary>
    public double MovePriceMax { get; init; } = 10;
}
