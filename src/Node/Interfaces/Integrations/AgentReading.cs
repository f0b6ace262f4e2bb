using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>Finds out what a node should answer to an agent check.</summary>
internal sealed class AgentReading(IAdminSource source, OwnOutlook outlook)
{
    /// <summary>Requests wait for an election; only who is without a leader for longer is cut off.</summary>
    private const int ElectionsMax = 3;

    private long? _ledMs;

    public async Task<AgentAnswer> ReadAsync(CancellationToken stop)
    {
        try
        {
            var figures = await source.FiguresAsync(stop);
            var reading = new ClusterReading(source, await source.ViewAsync(stop));
            if (WhyDown(reading, figures) is { } reason)
                return new AgentAnswer(reason);
            var isDraining = source.Departure != DepartureStage.None || (reading.Find(reading.SelfNode) is { } self
                && (self.Draining || self.IsInMaintenance(reading.UnixMs)));
            var weight = isDraining ? 0
                : await outlook.ReadAsync(reading, stop) is { } ahead ? AgentWeight.PercentOf(ahead)
                : AgentWeight.FullPercent;
            return new AgentAnswer(WhyDown: null, weight);
        }
        catch (TimeoutException)
        {
            return new AgentAnswer("the node's event loop is not responding");
        }
    }

    /// <summary>What ails others is no reason: with one shard without a leader all nodes would be taken out, and the
    /// other shards with them.</summary>
    private string? WhyDown(ClusterReading reading, NodeFigures figures)
    {
        if (reading.Conflict is { IsSuspended: true })
            return "an initial node belongs to an older cluster";
        if ((source.Roles?.ClosedBecause ?? source.Users.StaleReason) is { } reason)
            return reason;
        if (reading.View.Map.Shards.IsEmpty)
            return "the cluster has not been bootstrapped yet";
        if (reading.Find(reading.SelfNode) is null)
            return "this node has not joined the cluster yet";
        if (figures.GroupsWithoutLeader.Count < figures.GroupsByRole.Values.Sum())
            _ledMs = reading.NowMs;
        return _ledMs is { } led && reading.NowMs - led <= ElectionsMax * reading.ElectionMs
            ? null
            : "this node is isolated: none of its groups has a leader";
    }
}

/// <summary>The line that HAProxy's agent check reads. A node drains through a weight of 0, because the words "drain"
/// and "ready" would overwrite the state that an operator has set in HAProxy.</summary>
/// <param name="WhyDown">Why the node cannot serve; null: it can.</param>
/// <param name="WeightPercent">Part of its configured weight that it should get.</param>
internal readonly record struct AgentAnswer(string? WhyDown, int WeightPercent = 0)
{
    public string Line => WhyDown is { } reason
        ? $"down #{reason.ReplaceLineEndings(" ")}\n"
        : $"up {WeightPercent}%\n";
}

/// <summary>How much of its usual part of new connections a node should get.</summary>
internal static class AgentWeight
{
    public const int FullPercent = 100;

    /// <summary>A weight of 0 would be a drain.</summary>
    private const int LeastPercent = 1;

    /// <summary>Connections made now bring load for about so long; what comes later is for moves of shards.</summary>
    private const double AheadSeconds = 900;

    /// <summary>From this part of a node's load on, the work for its own clients is the cause of an overload.</summary>
    private const double EntryShareMin = 0.25;

    /// <summary>The weight is the part of the expected load that fits under the policy's threshold: a node that is
    /// expected to need 120 % of its CPU where 80 % is allowed gets two thirds. If forwarding is the cause, only that
    /// work follows the weight, so it must shrink by the whole excess. The present load counts, and the median of the
    /// forecast within the next quarter of an hour.</summary>
    public static int PercentOf(NodeForecastView outlook)
    {
        var steps = Math.Max(1, (int)(AheadSeconds / outlook.StepSeconds));
        var (step, peak) = outlook.Median.Take(steps).Index().Append((0, outlook.Current)).MaxBy(load => load.Item2);
        if (peak <= outlook.Threshold)
            return FullPercent;
        var entry = outlook.Entry.ElementAtOrDefault(step);
        var fixedLoad = entry >= EntryShareMin * peak ? Math.Max(0, peak - entry) : 0;
        return Math.Max(LeastPercent, (int)(FullPercent * (outlook.Threshold - fixedLoad) / (peak - fixedLoad)));
    }
}
