namespace ShardStore.Balancer.Simulation;

/// <summary>The clients that use standalone ports. Their node serves a request itself if it leads the shard, or if the
/// request is a read and the node has a replica. It forwards all others.</summary>
/// <param name="Shares">For each node, the part of every shard's requests that enters there. The rest goes directly to
/// the leaders.</param>
/// <param name="Costs">The true costs of forwarding, follower reads and transactions.</param>
public sealed record SimulatedEntry(double[] Shares, CostModel Costs)
{
    /// <summary>The part of the requests that the entry node coordinates across shards.</summary>
    public double TransactionShare { get; init; }

    /// <summary>For clients that move during the day: the requests that enter at each node, in place of each shard.
    /// They are forecast as on a real cluster, and replace <see cref="Shares"/>.</summary>
    public DemandTable? Rates { get; init; }

    internal double[] SharesAt(TickDemand tick)
    {
        if (Rates is null)
            return Shares;
        var table = Rates.WithTicksOf(tick.Seconds);
        double[] rates = [.. Enumerable.Range(0, table.Shards).Select(node => table.Ops(node, tick.Tick))];
        var total = rates.Sum();
        return Array.ConvertAll(rates, rate => total > 0 ? rate / total : 0);
    }
}
