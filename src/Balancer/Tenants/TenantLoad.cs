using System.Numerics.Tensors;
using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Scaling;

namespace ShardStore.Balancer;

/// <summary>What one round knows about a tenant. Rates are in units per second.</summary>
/// <param name="Rules">From the policy.</param>
/// <param name="Spread">Where its work goes.</param>
/// <param name="Demand">What it asks for now, including what is delayed or refused.</param>
/// <param name="Served">What it gets now.</param>
public sealed record TenantLoad(TenantRules Rules, TenantSpread Spread, double Demand, double Served)
{
    /// <summary>Null if its history does not end with that of the shards.</summary>
    public TenantForecasts? Forecasts { get; init; }

    /// <summary>The forecasts from its last minutes, while it has profiles and too little history.</summary>
    public (SeriesForecast Demand, SeriesForecast Served)? Early { get; init; }

    /// <summary>The forecast of its demand that counts for the shards.</summary>
    public SeriesForecast? DemandForecast => Early?.Demand ?? Forecasts?.Demand.Result;

    /// <summary>False in the first seconds of a tenant or a controller, when both rates are 0. The tenant may be using
    /// its reservation already, so that must not be added to the load.</summary>
    public bool IsMeasured { get; init; } = true;

    /// <summary>How much more than it gets now the cluster must be able to serve.</summary>
    internal double Shortfall => IsMeasured ? Math.Max(Rules.ReservedUnits, Math.Min(Demand, Ceiling)) - Served : 0;

    private double Ceiling => Rules.UnitsMax > 0 ? Rules.UnitsMax : double.PositiveInfinity;

    /// <summary>Like <see cref="Correction"/>, on the steps of <see cref="DemandForecast"/> and without the windows and
    /// events that begin or end around them. <see cref="AnnouncedAt"/> has those.</summary>
    internal double[]? PlainCorrection()
    {
        var served = Early?.Served ?? Forecasts?.Served.Result;
        if (DemandForecast is not { } demand || (ReferenceEquals(demand, served) && Rules.UnitsMax == 0))
            return null;
        var values = demand.Forecast.PlainValues();
        TensorPrimitives.Min(values, Ceiling, values);
        TensorPrimitives.Subtract(values, served!.Forecast.Values, values);
        return values.AsSpan().ContainsAnyExcept(0) ? values : null;
    }

    /// <summary>Its permitted demand without windows and events, and with them, in seconds from the start of
    /// <see cref="DemandForecast"/>.</summary>
    internal (double Plain, double Announced) AnnouncedAt(double seconds)
    {
        var forecast = DemandForecast!.Forecast;
        var plain = forecast.PlainMedian(seconds);
        return (Math.Min(plain, Ceiling), Math.Min(plain * forecast.Announced!.At(seconds), Ceiling));
    }

    /// <summary>For each step and quantile, how much its permitted demand exceeds what its history of served work
    /// predicts. Null if the two are the same.</summary>
    /// <param name="steps">Fewer are returned if the history is too short to be repeated.</param>
    /// <param name="floor">The demand counts as at least this much.</param>
    internal double[]? Correction(int steps, double floor)
    {
        if (Forecasts is not var (demand, served)
            || (ReferenceEquals(demand, served) && floor == 0 && Rules.UnitsMax == 0))
            return null;
        var values = TotalDemand.Extend(demand.History, demand.Result.Forecast, steps);
        var expected = ReferenceEquals(demand, served) ? [.. values]
            : TotalDemand.Extend(served.History, served.Result.Forecast, steps);
        var both = values.AsSpan(0, Math.Min(values.Length, expected.Length));
        TensorPrimitives.Max(both, floor, both);
        TensorPrimitives.Min(both, Ceiling, both);
        TensorPrimitives.Subtract(both, expected.AsSpan(0, both.Length), both);
        return both.ContainsAnyExcept(0) ? [.. both] : null;
    }
}

/// <summary>The forecast of a tenant's demand, with its profiles, and that of its served work, without them. They are
/// the same object if nothing distinguishes them.</summary>
public sealed record TenantForecasts(TenantForecast Demand, TenantForecast Served)
{
    /// <summary>Forecasts all tenants in one round of the forecaster.</summary>
    /// <param name="series">The two histories of each tenant, under the tenant's id.</param>
    /// <param name="forecaster">Used for nothing else.</param>
    public static Dictionary<int, TenantForecasts> Of(
        IReadOnlyList<(SeriesView Demand, SeriesView Served)> series, DemandForecaster forecaster)
    {
        SeriesView[] views =
        [
            .. series.SelectMany<(SeriesView Demand, SeriesView Served), SeriesView>(pair =>
                pair.Demand.Usage is null && pair.Demand.History.Values.SequenceEqual(pair.Served.History.Values)
                    ? [pair.Demand]
                    : [pair.Demand, pair.Served with { Id = new SeriesId(~pair.Demand.Id.Value) }]),
        ];
        var results = views.Zip(forecaster.Forecast(views, ForecastLevels.StepsMax).Series)
            .ToDictionary(each => each.First.Id.Value, each => new TenantForecast(each.First, each.Second));
        return series.Select(pair => pair.Demand.Id.Value).ToDictionary(
            id => (int)id, id => new TenantForecasts(results[id], results.GetValueOrDefault(~id, results[id])));
    }
}

public sealed record TenantForecast(SeriesView History, SeriesForecast Result);
