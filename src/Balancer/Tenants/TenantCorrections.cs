using System.Numerics.Tensors;
using ShardStore.Balancer.Forecasting;

namespace ShardStore.Balancer;

/// <summary>
/// Adds what is known about tenants to the forecasts of shards and of the cluster. Those are made from the requests
/// that were served, so they already contain each tenant's served work. This replaces that part by the tenant's own
/// demand, which includes its profiles and what was delayed, and ends at its maximum. A peak that the history has shown
/// before is in both terms, and therefore counts once.
/// </summary>
/// <param name="tenants">Their forecasts all begin with the same step.</param>
/// <param name="opsPerUnit">Converts units into the cluster's average requests.</param>
public sealed class TenantCorrections(IReadOnlyList<TenantLoad> tenants, double opsPerUnit)
{
    private static readonly int s_width = ForecastLevels.Count;

    /// <summary>What the cluster must be able to serve now beyond what it does. Unit: ops/s.</summary>
    public double ShortfallOps => opsPerUnit * tenants.Sum(tenant => tenant.Shortfall);

    public bool HasUnusedReservations =>
        tenants.Any(tenant => tenant.IsMeasured && tenant.Rules.ReservedUnits > tenant.Demand);

    public bool AreAllMeasured => tenants.All(tenant => tenant.IsMeasured);

    /// <summary>Gives each shard its part of the corrections. An unused reservation overloads no shard.</summary>
    public ForecastRound OfShards(ForecastRound round, (int Id, int Slots)[] shards)
    {
        var known = tenants.Where(tenant => tenant.DemandForecast is not null).ToArray();
        foreach (var onOneGrid in known.GroupBy(tenant => tenant.Early is null))
            round = AddPlain(round, onOneGrid, shards);
        var announced = known.Where(tenant => tenant.DemandForecast!.Forecast.Announced is not null)
            .SelectMany(tenant => PartsOf(tenant, shards)).ToLookup(part => (long)part.Shard);
        return announced.Count == 0 ? round : round with
        {
            Series = [.. round.Series.Select(shard => WithAnnounced(shard, [.. announced[shard.Id.Value]]))],
        };
    }

    /// <summary>Also raises each tenant to its reservation. Beyond a tenant's forecast, its present state lasts.
    /// </summary>
    /// <param name="total">The requests of all shards, on the same steps as the tenants' forecasts.</param>
    public QuantileForecast OfCluster(QuantileForecast total)
    {
        if (tenants.Count == 0)
            return total;
        var sums = new double[total.Values.Length];
        foreach (var tenant in tenants)
        {
            var correction = tenant.Correction(total.Steps, tenant.Rules.ReservedUnits);
            if (correction is null && tenant.Forecasts is not null)
                continue;
            for (var i = 0; i < sums.Length; i++)
                sums[i] += opsPerUnit * (i < correction?.Length ? correction[i] : tenant.Shortfall);
        }
        return Plus(total, sums);
    }

    private ForecastRound AddPlain(ForecastRound round, IEnumerable<TenantLoad> some, (int Id, int Slots)[] shards)
    {
        var (sums, fractions) = (new Dictionary<long, double[]>(), new double[shards.Length]);
        SeriesForecast? grid = null;
        foreach (var tenant in some)
        {
            if (tenant.PlainCorrection() is not { } correction)
                continue;
            grid = tenant.DemandForecast;
            tenant.Spread.Fill(shards, fractions);
            for (var i = 0; i < shards.Length; i++)
            {
                if (!sums.TryGetValue(shards[i].Id, out var sum))
                    sums[shards[i].Id] = sum = new double[correction.Length];
                TensorPrimitives.MultiplyAdd(correction, opsPerUnit * fractions[i], sum, sum);
            }
        }
        return grid is null ? round : round with
        {
            Series =
            [
                .. round.Series.Select(shard =>
                    shard with { Forecast = Plus(shard.Forecast, OnStepsOf(shard, sums[shard.Id.Value], grid)) }),
            ],
        };
    }

    private IEnumerable<ShardPart> PartsOf(TenantLoad tenant, (int Id, int Slots)[] shards)
    {
        var fractions = new double[shards.Length];
        tenant.Spread.Fill(shards, fractions);
        return shards.Zip(fractions, (shard, fraction) => new ShardPart(shard.Id, tenant, opsPerUnit * fraction))
            .Where(part => part.OpsPerUnit > 0);
    }

    /// <summary>Turns the tenants' windows and events into a factor of the shard, so that the planner knows their start
    /// and end as it does for the shard's own. They are reason enough to act on a forecast with little history.
    /// </summary>
    private static SeriesForecast WithAnnounced(SeriesForecast shard, ShardPart[] parts)
    {
        if (parts.Length == 0)
            return shard;
        var edges = parts.SelectMany(part =>
            part.Tenant.DemandForecast!.Forecast.Announced!.Edges.Select(at => at + Shift(part)));
        var forecast = AnnouncedUsage.Multiply(shard.Forecast, edges, FactorAt);
        var isEarly = forecast.State == ForecastState.NotEnoughHistory;
        return shard with { Forecast = isEarly ? forecast with { State = ForecastState.Ok } : forecast };

        double Shift(ShardPart part) => (part.Tenant.DemandForecast!.StartUnixMs - shard.StartUnixMs) / 1e3;

        double FactorAt(double seconds)
        {
            var (plain, announced) = (0.0, 0.0);
            foreach (var part in parts)
            {
                var units = part.Tenant.AnnouncedAt(seconds - Shift(part));
                plain += part.OpsPerUnit * units.Plain;
                announced += part.OpsPerUnit * units.Announced;
            }
            // The tenants' part is an estimate, and cannot be more than all of the shard.
            var whole = Math.Max(plain, shard.Forecast.PlainMedian(seconds));
            return whole > 0 ? 1 + ((announced - plain) / whole) : 1;
        }
    }

    /// <summary>A shard with little history is forecast in shorter steps.</summary>
    private static double[] OnStepsOf(SeriesForecast shard, double[] correction, SeriesForecast grid)
    {
        var values = new double[shard.Forecast.Values.Length];
        for (var step = 0; step < shard.Forecast.Steps; step++)
        {
            var seconds = ((shard.StartUnixMs - grid.StartUnixMs) / 1e3) + ((step + 0.5) * shard.Forecast.StepSeconds);
            var row = (int)Math.Clamp(seconds / grid.Forecast.StepSeconds, 0, ForecastLevels.StepsMax - 1);
            correction.AsSpan(row * s_width, s_width).CopyTo(values.AsSpan(step * s_width));
        }
        return values;
    }

    /// <summary>The median stays as it is computed, and no other quantile may cross it.</summary>
    private static QuantileForecast Plus(QuantileForecast forecast, double[] values)
    {
        TensorPrimitives.Add(values, forecast.Values, values);
        TensorPrimitives.Max(values, 0, values);
        for (var median = ForecastLevels.MedianColumn; median < values.Length; median += s_width)
        {
            var first = median - ForecastLevels.MedianColumn;
            for (var i = median - 1; i >= first; i--)
                values[i] = Math.Min(values[i], values[i + 1]);
            for (var i = median + 1; i < first + s_width; i++)
                values[i] = Math.Max(values[i], values[i - 1]);
        }
        return forecast with { Values = values };
    }

    /// <summary>The requests that each unit of a tenant's work causes on a shard.</summary>
    private readonly record struct ShardPart(int Shard, TenantLoad Tenant, double OpsPerUnit);
}
