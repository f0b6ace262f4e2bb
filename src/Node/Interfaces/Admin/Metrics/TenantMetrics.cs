using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Views;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Interfaces.Admin.Metrics;

/// <summary>Each node counts the work of its own clients, and only the controller writes the values of the whole
/// cluster. A metric has at most one sample for each tenant.</summary>
internal static class TenantMetrics
{
    public static void Write(MetricSet set, ClusterReading reading, ControllerRound? round)
    {
        if (reading.View.Tenants.Local.IsEmpty)
            return;
        var own = reading.View.Tenants.Local.Select(tenant => (tenant.Name, TenantCounts.Of(tenant))).ToArray();
        set.Counter("tenant_served_units_total", "Units of work that this node's clients were served.")
            .Samples(own, counts => counts.Served);
        set.Counter("tenant_refused_units_total", "Units of work that were rejected because of the maximum rate.")
            .Samples(own, counts => counts.Refused);
        set.Counter("tenant_delay_seconds_total", "Time for which this node has deliberately delayed clients.")
            .Samples(own, counts => counts.DelayMicros / 1e6);
        if (round is null)
            return;
        var all = TenantViews.All(reading, round).Select(tenant => (tenant.Name, tenant)).ToArray();
        set.Gauge("tenant_demand_units", "Units per second that the tenant asks for, including those not served.")
            .Samples(all, tenant => tenant.Use?.DemandUnits);
        set.Gauge("tenant_forecast_peak_units", "Highest units per second that are expected within the horizon.")
            .Samples(all, tenant => tenant.PeakUnits);
        set.Gauge("tenant_limit_units", "Maximum units per second of the tenant.")
            .Samples(all, tenant => tenant.UnitsMax);
        set.Gauge("tenant_request_p99_seconds", "99th percentile of the tenant's latency on the slowest node.")
            .Samples(all, tenant => tenant.Use?.RequestMsP99 / 1000);
        set.Gauge("tenant_stored_bytes", "Size of one replica of the tenant's databases.")
            .Samples(all, tenant => tenant.Use?.StoredBytes);
        set.Gauge("tenant_limit_bytes", "Storage quota of the tenant.").Samples(all, tenant => tenant.BytesMax);
        set.Gauge("tenant_full_timestamp_seconds", "Unix time at which the tenant is expected to reach its storage "
            + "quota. Absent if that is not expected.").Samples(all, tenant => tenant.BytesMaxUnixMs / 1000.0);
    }

    private static void Samples<T>(this MetricSet set, (string Name, T Values)[] tenants, Func<T, double?> read)
    {
        foreach (var (name, values) in tenants)
        {
            if (read(values) is { } value)
                set.Sample(value, ("tenant", name));
        }
    }
}
