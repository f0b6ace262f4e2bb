using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;

namespace ShardStore.Node.Control.Balancing;

/// <summary>What the controller expects of a tenant. Times are Unix milliseconds.</summary>
public sealed record TenantOutlook(TenantRules Rules)
{
    /// <summary>In units per second. Null before its first step, unless it has profiles.</summary>
    public SeriesForecast? Demand { get; init; }

    /// <summary>The highest median of the demand within the policy's horizon.</summary>
    public (double Units, long AtMs)? Peak { get; init; }

    /// <summary>When the demand rises above its maximum. Null if it does not, or is above it already.</summary>
    public long? UnitsMaxAtMs { get; init; }

    public double? GrowthBytesPerSecond { get; init; }

    /// <summary>What it stores, and the longest measured trend of that in bytes per second.</summary>
    public (double Bytes, double Trend) Storage { get; init; }

    /// <inheritdoc cref="TenantSpread.Busiest"/>
    public IReadOnlyDictionary<int, double>? BusiestShards { get; init; }

    /// <summary>When the data reaches its quota. Null if it does not, or has reached it already.</summary>
    public long? BytesMaxAtMs { get; init; }

    internal static TenantOutlook Of(TenantLoad tenant, long unixMs, double horizonMinutes)
    {
        if (tenant.DemandForecast is not { } result)
            return new TenantOutlook(tenant.Rules);
        var pieces = result.Forecast.MedianPieces().ToArray();
        var steps = pieces.Where((piece, index) => index == pieces.Length - 1 || MsOf(piece.To) > unixMs)
            .Select(piece => (Units: piece.Median, AtMs: Math.Max(unixMs, MsOf(piece.From))))
            .Where((step, index) => index == 0 || step.AtMs <= unixMs + (60_000 * horizonMinutes)).ToArray();
        var (unitsMax, last) = (tenant.Rules.UnitsMax, tenant.Forecasts?.Demand.History.History.Values[^1] ?? 0);
        var isBelow = unitsMax > 0 && Math.Max(tenant.Demand, last) <= unitsMax;
        return new TenantOutlook(tenant.Rules)
        {
            Demand = result,
            Peak = steps.MaxBy(step => step.Units),
            UnitsMaxAtMs = steps.Where(step => isBelow && step.Units > unitsMax).Min(step => (long?)step.AtMs),
        };

        long MsOf(double seconds) => result.StartUnixMs + (long)Math.Round(1000 * seconds);
    }

    /// <summary>The trend that reaches the quota first counts, or else the longest one. Growth that a profile states,
    /// in bytes per second, counts as a trend without end if it is faster than the longest measured one.</summary>
    internal TenantOutlook WithStorage(StorageTrend[] trends, long storedBytes, long unixMs, double declared = 0)
    {
        var measured = trends.DefaultIfEmpty().MaxBy(trend => trend.ReachSeconds).BytesPerSecond;
        if (declared > Math.Max(0, measured))
            trends = [.. trends, new StorageTrend(declared, double.PositiveInfinity)];
        if (trends.Length == 0)
            return this;
        var room = Rules.BytesMax - storedBytes;
        var (growth, seconds) = trends.OrderByDescending(trend => trend.ReachSeconds)
            .Select(trend => (trend.BytesPerSecond, Seconds: room > 0 ? trend.SecondsToGrow(room) : null))
            .MinBy(each => each.Seconds ?? double.PositiveInfinity);
        return this with
        {
            Storage = (storedBytes, measured),
            GrowthBytesPerSecond = growth,
            BytesMaxAtMs = unixMs + (long?)(1000 * seconds),
        };
    }
}
