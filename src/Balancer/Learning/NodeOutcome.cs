namespace ShardStore.Balancer.Learning;

/// <summary>What the clients of one node experienced during a short period. This is the agent's feedback.</summary>
/// <param name="Cpu">The node's CPU utilization, as a fraction of its capacity.</param>
/// <param name="DegradedShare">The share of the period's seconds in which the node missed the latency target or failed
/// more than one request in a hundred.</param>
/// <param name="SlowShare">The share of the requests that were slow or failed.</param>
public readonly record struct NodeOutcome(NodeId Node, double Cpu, double DegradedShare, double SlowShare)
{
    /// <summary>The share of requests beyond the 99th percentile.</summary>
    public const double TailShare = 0.01;

    public double OpsPerSecond { get; init; }

    public double WritesPerSecond { get; init; }

    /// <summary>One measured second. Nodes report only their p99, so the share of slow requests is derived from it for
    /// an exponential tail.</summary>
    public static NodeOutcome OfSecond(
        NodeId node, double cpu, double latencyMsP99, double failedShare, AgentRules rules)
    {
        var slow = latencyMsP99 > 0 ? Math.Pow(TailShare, rules.LatencyTargetMs / latencyMsP99) : 0;
        var isDegraded = latencyMsP99 > rules.LatencyTargetMs || failedShare > TailShare;
        return new NodeOutcome(node, cpu, isDegraded ? 1 : 0, Math.Min(1, slow + failedShare));
    }
}
