using System.Collections.Immutable;
using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Scaling;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>What the tenants contribute to one round of the controller.</summary>
internal sealed record TenantRound(TenantCorrections Corrections, (int Id, int Slots)[] Shards)
{
    public static TenantRound None { get; } = new(new TenantCorrections([], opsPerUnit: 0), []);

    public ImmutableArray<TenantOutlook> Outlooks { get; init; } = [];

    public IReadOnlyDictionary<int, TenantMix> Mixes { get; init; } = ImmutableDictionary<int, TenantMix>.Empty;

    /// <inheritdoc cref="ScaleInput.ThrottledTenant"/>
    public string? Throttled { get; init; }
}

/// <summary>Records and forecasts the tenants on the controller. It is not thread-safe.</summary>
internal sealed class TenantPlanning(LoadKeeper loads, DemandSeries shardSeries)
{
    /// <summary>Both sides of the ratio of requests to units start with this much, so that the few commands of an idle
    /// cluster do not determine it.</summary>
    private const double PriorPerSecond = 100;

    private readonly DemandSeries _demand = shardSeries.OfTenants(LoadMetric.DemandUnitsPerSecond);
    private readonly DemandSeries _served = shardSeries.OfTenants(LoadMetric.ServedUnitsPerSecond);
    private Dictionary<int, TenantSpread> _spreads = [];
    private (DemandForecaster Acting, DemandForecaster Own)? _forecaster;

    /// <summary>Called each second.</summary>
    public void AddSamples(MetaView view, BalancingPolicy policy, long unixMs)
    {
        var history = new TenantHistory(loads, unixMs);
        foreach (var tenant in policy.AllTenants())
        {
            if (view.Tenants.Totals.TryGetValue(TenantRules.IdOf(tenant.Name), out var totals))
                history.Add(tenant, totals);
        }
    }

    /// <param name="view">The metadata.</param>
    /// <param name="policy">Up to date with the view.</param>
    /// <param name="shards">The histories of the shards.</param>
    /// <param name="acting">Lends its methods.</param>
    /// <param name="unixMs">The time of the round.</param>
    public TenantRound Plan(
        MetaView view, PolicyInForce policy, IReadOnlyList<SeriesView> shards, DemandForecaster acting, long unixMs)
    {
        var tenants = policy.Policy.AllTenants().Select(rules => (Id: TenantRules.IdOf(rules.Name), rules)).ToArray();
        _spreads = tenants.ToDictionary(tenant => tenant.Id, tenant => _spreads.GetValueOrDefault(tenant.Id) ?? new());
        if (tenants.Length == 0)
            return TenantRound.None;
        var (history, forecasts) = (new TenantHistory(loads, unixMs), Forecast(policy, shards, acting));
        var rows = view.Tenants.Shards.ToLookup(row => row.Tenant, row => (row.Shard, (double)row.Units));
        var (all, outlooks) = (new List<TenantLoad>(), ImmutableArray.CreateBuilder<TenantOutlook>());
        foreach (var (id, rules) in tenants)
        {
            _spreads[id].Observe([.. rows[id]]);
            var present = history.Present(id);
            all.Add(new TenantLoad(rules, _spreads[id], present?.Demand ?? 0, present?.Served ?? 0)
            {
                IsMeasured = present is not null,
                Forecasts = forecasts.GetValueOrDefault(id),
                Early = Early(id, forecasts.GetValueOrDefault(id), policy.UsageOfTenant(id), unixMs),
            });
            var outlook = TenantOutlook.Of(all[^1], unixMs, policy.Policy.Triggers.HorizonMinutes) with
            {
                BusiestShards = _spreads[id].Busiest,
            };
            outlooks.Add(rules.HasDatabases && view.Tenants.Totals.TryGetValue(id, out var totals)
                ? outlook.WithStorage(history.StorageTrends(id), totals.StoredBytes, unixMs,
                    DeclaredGrowth.OfTenant(policy.Policy.Profiles, rules.Name, totals.StoredBytes))
                : outlook);
        }
        (int Id, int Slots)[] layout = [.. view.Map.Shards.Select(one => (one.Id, one.LastSlot - one.FirstSlot + 1))];
        var lookBack = ScalePlanner.LookBackSeconds(policy.Policy);
        return new TenantRound(new TenantCorrections(all, OpsPerUnit(all, shards, layout)), layout)
        {
            Outlooks = outlooks.ToImmutable(),
            Mixes = layout.Select(shard => shard.Id).Zip(TenantMix.Of(all, layout)).ToDictionary(),
            Throttled = all.Find(tenant => history.WasThrottled(tenant.Rules, lookBack))?.Rules.Name,
        };
    }

    private Dictionary<int, TenantForecasts> Forecast(
        PolicyInForce policy, IReadOnlyList<SeriesView> shards, DemandForecaster acting)
    {
        if (_forecaster?.Acting != acting)
            _forecaster = (acting, acting.WithoutRecords());
        var lastStep = shards.Max(shard => (long?)shard.History.LastStep);
        var served = _served.Read(_spreads.Keys).ToDictionary(series => series.Id);
        return TenantForecasts.Of(
            [
                .. _demand.Read(_spreads.Keys)
                    .Where(series => series.History.LastStep == lastStep && served.ContainsKey(series.Id))
                    .Select(series => (policy.WithTenantUsage(series), served[series.Id])),
            ],
            _forecaster!.Value.Own);
    }

    private (SeriesForecast, SeriesForecast)? Early(int tenant, TenantForecasts? known, KnownUsage? usage, long unixMs)
    {
        if (usage is null || (known is not null && EarlyForecasts.HasAnswer(known.Demand.Result)))
            return null;
        return (Of(LoadMetric.DemandUnitsPerSecond, usage), Of(LoadMetric.ServedUnitsPerSecond, null))
            is ({ } demand, { } served) ? (demand, served) : null;

        SeriesForecast? Of(LoadMetric metric, KnownUsage? its) => new EarlyForecasts(loads).Of(
            new MeasureKey(SeriesKind.Tenant, tenant, new LoadMeasure(metric)), its, ForecastLevels.StepsMax, unixMs);
    }

    /// <summary>The ratio over the present and the last season, as far as the tenants' history goes back.</summary>
    private double OpsPerUnit(List<TenantLoad> tenants, IReadOnlyList<SeriesView> shards, (int Id, int Slots)[] layout)
    {
        var served = tenants.Select(tenant => tenant.Forecasts?.Served.History).OfType<SeriesView>().ToArray();
        var steps = served.Select(series => Math.Min(series.History.Count, series.Shape.SeasonSteps))
            .DefaultIfEmpty().Max();
        var ops = shards.Sum(Recent) + layout.Sum(shard => PresentOps(shard.Id));
        return (PriorPerSecond + ops) / (PriorPerSecond + served.Sum(Recent) + tenants.Sum(tenant => tenant.Served));

        double Recent(SeriesView series) =>
            series.History.Values[^Math.Min(steps, series.History.Count)..].ToArray().Sum();
    }

    private double PresentOps(int shard) => loads
        .Series(new MeasureKey(SeriesKind.Shard, shard, LoadMeasure.Ops), 1, TenantHistory.PresentSeconds).Values
        .Where(float.IsFinite).DefaultIfEmpty().Average();
}
