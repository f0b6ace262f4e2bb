using ShardStore.Balancer;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Writes the tenants' use into the load history, and reads their recent past from it.</summary>
internal sealed class TenantHistory(LoadKeeper loads, long unixMs)
{
    public const int PresentSeconds = 10;

    /// <summary>Demand that exceeds the served work by less than this factor is noise.</summary>
    private const double ThrottledRatio = 1.05;

    /// <summary>A tenant that gets this share of its maximum is held back by that maximum.</summary>
    private const double AtMaximumShare = 0.9;

    public void Add(TenantRules tenant, TenantTotals totals)
    {
        var key = new SeriesKey(SeriesKind.Tenant, TenantRules.IdOf(tenant.Name), LoadMetric.DemandUnitsPerSecond);
        loads.Add(key, unixMs, totals.Cluster.Demand);
        loads.Add(key with { Metric = LoadMetric.ServedUnitsPerSecond }, unixMs, totals.Cluster.Served);
        if (totals.Cluster.MicrosP99 > 0)
            loads.Add(key with { Metric = LoadMetric.RequestMicrosP99 }, unixMs, totals.Cluster.MicrosP99);
        if (tenant.HasDatabases)
            loads.Add(key with { Metric = LoadMetric.StoredBytes }, unixMs, totals.StoredBytes);
    }

    /// <summary>The mean units per second of the last seconds, if any were measured.</summary>
    public (double Demand, double Served)? Present(int tenant) => Rates(tenant, 1, PresentSeconds).ToArray() is
        [_, ..] seconds ? (seconds.Average(rates => rates.Demand), seconds.Average(rates => rates.Served)) : null;

    /// <summary>Whether the cluster has recently served less than the tenant wanted and was allowed. Its real demand
    /// is then unknown. At its maximum, more demand would not count anyway.</summary>
    public bool WasThrottled(TenantRules tenant, double seconds)
    {
        var id = TenantRules.IdOf(tenant.Name);
        return Rates(id, 60, seconds).Append(Present(id) ?? default).Any(rates =>
            rates.Demand > ThrottledRatio * rates.Served
            && (tenant.UnitsMax == 0 || rates.Served < AtMaximumShare * tenant.UnitsMax));
    }

    /// <summary>The trends of the last two minutes, the last hour and the last two seasons, as far as they are known.
    /// </summary>
    public StorageTrend[] StorageTrends(int tenant)
    {
        (int Width, double Seconds)[] windows = [(10, 120), (60, 3600), (loads.StepSeconds, 2 * loads.SeasonMs / 1e3)];
        return
        [
            .. windows.Select(window => StorageTrend.Of(
                Read(tenant, LoadMetric.StoredBytes, window.Width, window.Seconds).Values, window.Width))
                .OfType<StorageTrend>(),
        ];
    }

    private IEnumerable<(double Demand, double Served)> Rates(int tenant, int widthSeconds, double seconds) =>
        Read(tenant, LoadMetric.DemandUnitsPerSecond, widthSeconds, seconds).Values
            .Zip(
                Read(tenant, LoadMetric.ServedUnitsPerSecond, widthSeconds, seconds).Values,
                (demand, served) => (Demand: (double)demand, Served: (double)served))
            .Where(rates => double.IsFinite(rates.Demand + rates.Served));

    private LoadSeries Read(int tenant, LoadMetric metric, int widthSeconds, double seconds) => loads.Series(
        new MeasureKey(SeriesKind.Tenant, tenant, new LoadMeasure(metric)), widthSeconds,
        firstBucket: (long)(((unixMs / 1e3) - seconds) / widthSeconds));
}
