using System.Collections.Immutable;
using ShardStore.Balancer.Forecasting;

namespace ShardStore.Balancer.Scaling;

/// <summary>Everything that <see cref="ScalePlanner"/> may know.</summary>
/// <param name="Demand">What the load needs.</param>
/// <param name="Nodes">The nodes that serve or have been requested.</param>
/// <param name="LeadSeconds">The time from the request for a node until it carries its share.</param>
/// <param name="Policy">The effective policy.</param>
public sealed record ScaleInput(NodeDemand Demand, int Nodes, double LeadSeconds, BalancingPolicy Policy)
{
    /// <summary>The fewest nodes that the replica count, the zones and the metadata allow.</summary>
    public int PlacementNodes { get; init; } = 1;

    /// <summary>A tenant that got less than it was allowed within <see cref="ScalePlanner.LookBackSeconds"/>. The
    /// measured load is then only a lower bound, and no reason to release a node.</summary>
    public string? ThrottledTenant { get; init; }

    /// <summary>Whether the demand includes reservations that their tenants do not use now.</summary>
    public bool HasUnusedReservations { get; init; }
}

/// <summary>A load, expressed as the number of nodes that it would fill exactly to their limits.</summary>
/// <param name="Forecast">Its quantiles for each coming step.</param>
/// <param name="Now">The measured load.</param>
/// <param name="RecentPeak">The highest step within <see cref="ScalePlanner.LookBackSeconds"/>.</param>
public sealed record NodeDemand(QuantileForecast Forecast, double Now, double RecentPeak)
{
    public static NodeDemand None { get; } = new(
        new(1, ForecastLevels.All, new double[ForecastLevels.Count], "none", ForecastState.NotEnoughHistory), 0, 0);

    /// <summary>The resource that needs the most nodes: now, and then for each step. Empty means CPU.</summary>
    public ImmutableArray<Resource> Resources { get; init; } = [];

    /// <summary>A higher need for CPU lies far beyond the loads whose cost has been measured.</summary>
    public double CertainMax { get; init; } = double.PositiveInfinity;

    /// <summary>The fraction of its limit that a node uses without any shard. The loads leave that out.</summary>
    public ImmutableDictionary<Resource, double> Overheads { get; init; } = [];

    /// <summary>The highest load that was measured recently, or that is forecast with a chance of a tenth.</summary>
    public double Peak() =>
        Enumerable.Range(1, Forecast.Steps).Select(step => Forecast.At(step, 0.9)).Append(Now).Append(RecentPeak).Max();

    /// <summary>The same, but the forecast needs the CPU of at least so many nodes in every step.</summary>
    public NodeDemand WithCpuFloor(double nodes) => this with
    {
        Forecast = Forecast with { Values = Array.ConvertAll(Forecast.Values, value => Math.Max(value, nodes)) },
        Resources =
        [
            .. Enumerable.Range(0, Forecast.Steps + 1)
                .Select(step => step > 0 && Forecast.At(step, 0.5) < nodes ? Resource.Cpu : ResourceAt(step)),
        ],
        CertainMax = Math.Max(CertainMax, nodes),
    };

    internal Resource ResourceAt(int step) => Resources.IsEmpty ? Resource.Cpu : Resources[step];
}

public enum ScaleCause : byte
{
    Forecast = 1,
    CurrentLoad = 2,
    RecentLoad = 3,
    Placement = 4,
    MinNodes = 5,
    MaxNodes = 6,
    Throttled = 7,
}

/// <summary>A number of nodes, and why it is needed.</summary>
public readonly record struct ScaleTarget(int Nodes, ScaleCause Cause)
{
    public Resource Resource { get; init; }

    /// <summary>The load behind it, in nodes.</summary>
    public double Load { get; init; }

    /// <summary>The time from this target's start until that load is expected.</summary>
    public double AheadSeconds { get; init; }

    /// <summary>The tenant behind <see cref="ScaleCause.Throttled"/>.</summary>
    public string? Tenant { get; init; }

    public bool HasUnusedReservations { get; init; }

    /// <inheritdoc cref="NodeDemand.CertainMax"/>
    public bool IsUncertain { get; init; }

    public string Reason => Cause switch
    {
        ScaleCause.Forecast when AheadSeconds >= 1 =>
            $"the load forecast {Explanations.Duration(AheadSeconds)} ahead {Fills}",
        ScaleCause.Forecast => $"the forecast load {Fills}",
        ScaleCause.CurrentLoad => $"the current load {Fills}",
        ScaleCause.RecentLoad => $"the recent peak {Fills}",
        ScaleCause.Placement => "the replica count, the zones and the metadata allow no fewer nodes",
        ScaleCause.MinNodes => "scaling.minNodes allows no fewer nodes",
        ScaleCause.Throttled => $"the tenant {Tenant} was throttled recently, so its real demand is unknown",
        _ => $"scaling.maxNodes allows no more nodes; the load {Fills}",
    };

    private string Fills => FormattableString.Invariant($"needs the {Resource.Words()} of {Load:0.0} nodes")
        + (HasUnusedReservations ? ", including the reservations of tenants" : "")
        + (IsUncertain ? " (uncertain, because the cluster has not served half of that load yet)" : "")
        + (Nodes > Math.Ceiling(Load) ? ", and the other nodes are a margin for a higher load" : "");
}

/// <summary>The resource that the present nodes run out of first, or else the one that comes closest.</summary>
/// <param name="Resource">Which one.</param>
/// <param name="Seconds">The time until it runs out. Null if it lasts as far as the forecast reaches.</param>
/// <param name="Share">What the nodes need then, or at the peak, as a fraction of what they may use.</param>
public readonly record struct ScaleShortage(Resource Resource, double? Seconds, double Share);

/// <summary>A period with a constant number of nodes. Its times are seconds from now.</summary>
public readonly record struct ScalePeriod(double StartSeconds, double EndSeconds, ScaleTarget Target);
