using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Shards.Tenants;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>The tenants and their alerts. Without a round of the controller they have no forecasts.</summary>
internal static class TenantViews
{
    private const long StorageWarningMs = 86_400_000;

    public static IReadOnlyList<TenantView> All(ClusterReading reading, ControllerRound? round)
    {
        var outlooks = (round?.Tenants ?? []).ToDictionary(outlook => outlook.Rules.Name);
        return
        [
            .. reading.View.Tenants.Local.Select(tenant => Of(
                tenant.Rules, reading.View.Tenants.Totals.GetValueOrDefault(tenant.Id),
                outlooks.GetValueOrDefault(tenant.Name))),
        ];
    }

    public static TenantView One(ClusterReading reading, ControllerRound? round, string name)
    {
        var all = All(reading, round);
        var view = all.FirstOrDefault(tenant => tenant.Name == name)
            ?? throw AdminProblem.UnknownTenant(name, all.Select(tenant => tenant.Name));
        var demand = round?.Tenants.FirstOrDefault(outlook => outlook.Rules.Name == name)?.Demand;
        return demand is null ? view : view with { Forecast = ForecastOf(demand) };
    }

    /// <summary>Only the controller raises them. Running at the maximum rate is intended, and raises none.</summary>
    public static IEnumerable<AlertView> Alerts(ClusterReading reading, ControllerRound round)
    {
        foreach (var tenant in All(reading, round))
        {
            if (tenant is { UnitsMaxUnixMs: { } reachedMs, UnitsMax: { } unitsMax, PeakUnits: { } peak })
            {
                yield return Alert("tenantRateForecast", tenant, (peak, unitsMax), FormattableString.Invariant(
                    $"is expected to exceed its unitsMax of {unitsMax:0} {Due(reachedMs)}, with a peak of {peak:0}"));
            }
            if (tenant is not { BytesMax: { } bytesMax, Use.StoredBytes: { } stored })
                continue;
            var usage = $"stores {Phrases.Bytes(stored)} of its {Phrases.Bytes(bytesMax)}";
            if (stored >= bytesMax)
            {
                var text = $"{usage}, so its writes are rejected";
                yield return Alert("tenantStorageFull", tenant, (stored, bytesMax), text) with { Severity = "error" };
            }
            else if (tenant.BytesMaxUnixMs is { } fullMs && fullMs - reading.UnixMs <= StorageWarningMs)
            {
                var text = $"{usage}, and is expected to reach that quota {Due(fullMs)}";
                yield return Alert("tenantStorageForecast", tenant, (stored, bytesMax), text);
            }
        }

        string Due(long unixMs) => $"in {Phrases.Duration(Math.Max(1, (unixMs - reading.UnixMs) / 1000.0))}";
    }

    private static AlertView Alert(string kind, TenantView tenant, (double Value, double Max) use, string text) => new()
    {
        Kind = kind,
        Severity = "warning",
        SinceUnixMs = 0,
        Text = $"the tenant {tenant.Name} {text}",
        Tenant = tenant.Name,
        Value = use.Value,
        Limit = use.Max,
    };

    private static TenantView Of(TenantRules rules, TenantTotals? totals, TenantOutlook? outlook) => new(
        rules.Name, TenantRules.IdOf(rules.Name), rules.Users, rules.Weight, Words.Camel($"{rules.Excess}"))
    {
        ReservedUnits = rules.ReservedUnits > 0 ? rules.ReservedUnits : null,
        UnitsMax = rules.UnitsMax > 0 ? rules.UnitsMax : null,
        Databases = rules.Databases,
        BytesMax = rules.BytesMax > 0 ? rules.BytesMax : null,
        Use = totals is null ? null : UseOf(totals.Cluster, rules.HasDatabases ? totals.StoredBytes : null),
        BusiestShards = outlook?.BusiestShards?.Select(part => new TenantShardView(part.Key, part.Value)).ToArray(),
        PeakUnits = outlook?.Peak?.Units,
        PeakUnixMs = outlook?.Peak?.AtMs,
        // A round may be older than the quotas.
        UnitsMaxUnixMs = outlook?.Rules.UnitsMax == rules.UnitsMax ? outlook.UnitsMaxAtMs : null,
        GrowthBytesPerSecond = outlook?.GrowthBytesPerSecond,
        BytesMaxUnixMs = outlook?.Rules.BytesMax == rules.BytesMax ? outlook.BytesMaxAtMs : null,
    };

    private static TenantUseView UseOf(TenantRates rates, long? storedBytes) =>
        new(Round(rates.Served), Round(rates.Demand), Round(rates.Refused), Round(rates.DelaySeconds))
        {
            RequestMsP99 = rates.MicrosP99 > 0 ? rates.MicrosP99 / 1000.0 : null,
            StoredBytes = storedBytes,
        };

    private static double Round(double value) => Math.Round(value, 3);

    private static TenantForecastView ForecastOf(SeriesForecast demand)
    {
        var forecast = demand.Forecast;
        return new(forecast.StepSeconds, demand.StartUnixMs, Words.Camel($"{forecast.State}"))
        {
            Low = At(0.1),
            Median = At(0.5),
            High = At(0.9),
        };

        double[] At(double level) =>
            [.. Enumerable.Range(1, forecast.Steps).Select(step => Round(Words.Finite(forecast.At(step, level))))];
    }
}
