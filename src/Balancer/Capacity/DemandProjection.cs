using ShardStore.Balancer.Forecasting;
using ShardStore.Balancer.Simulation;

namespace ShardStore.Balancer.Capacity;

/// <summary>
/// The demand of the days to come, as far as the past and operators tell it. It begins with the forecast that the
/// cluster acts on. Then each shard's last week comes again and again, or its last day where less than a week is known,
/// and grows: as a profile declares, as far as that came true so far, or else as its own days did
/// (<see cref="MeasuredGrowth"/>). What profiles say is taken out of the past first and put back where they say it. No
/// chance is in it: a load that never came before does not come.
/// </summary>
internal static class DemandProjection
{
    private const int WeekDays = 7;

    /// <summary>As in generated loads: real ones are no straight lines between their steps either.</summary>
    private const double Jitter = 0.03;

    private const ulong JitterSeed = 1;

    private static readonly double[] s_levels = [0.5];

    /// <summary>Steps that are taken again: whole weeks repeat themselves better than days do.</summary>
    public static int Period(CapacityInput input) => Period(input.HistorySteps, input.DaySteps);

    /// <summary>History and projection, shards in the order of the snapshot's ids; what comes is scored.</summary>
    public static DemandTable Of(CapacityInput input, BalancingPolicy policy)
    {
        var ids = input.Snapshot.Shards.Select(shard => shard.Id).Order().ToArray();
        var known = Array.ConvertAll(ids, id => KnownUsage.Of(policy.Profiles, id.Value));
        var (points, tenants) = (new float[ids.Length][], new TenantProjection(input, policy));
        for (var shard = 0; shard < ids.Length; shard++)
        {
            var past = input.History.GetValueOrDefault(ids[shard]) ?? new double[input.HistorySteps];
            var ahead = Ahead(input, past, known[shard]);
            tenants.Correct(ids[shard], ahead);
            if (input.Forecast.TryGetValue(ids[shard], out var forecast))
                forecast.AsSpan(0, Math.Min(forecast.Length, ahead.Length)).CopyTo(ahead);
            double[] all = [.. past, .. ahead];
            points[shard] = Array.ConvertAll(all, value => (float)value);
        }
        return new DemandTable("projection", points, input.HistorySteps, input.StepSeconds)
        {
            SeasonSteps = input.SeasonSteps,
            FirstStep = input.FirstStep,
            Jitter = Jitter,
            JitterSeed = JitterSeed,
            Known = known,
            Changes = LevelProjection.Of(input, policy),
        };
    }

    /// <summary>The mean of all demand that comes against what is repeated of the past, as a share of change a day.
    /// What the cluster forecasts itself is no growth.</summary>
    public static double GrowthPerDay(CapacityInput input, DemandTable table)
    {
        var (period, ahead) = (Period(input), table.ScoredSteps);
        var (then, now, days) = (0.0, 0.0, 0.0);
        var first = Math.Min(ahead - 1, input.Forecast.Values.Select(steps => steps.Length).DefaultIfEmpty(0).Max());
        for (var step = first; step < ahead; step++)
        {
            var back = period * ((step / period) + 1);
            days += (double)back / input.DaySteps / (ahead - first);
            for (var shard = 0; shard < table.Shards; shard++)
            {
                then += table.Point(shard, input.HistorySteps + step);
                now += table.Point(shard, input.HistorySteps + step - back);
            }
        }
        return now > 0 ? Math.Pow(then / now, 1 / days) - 1 : 0;
    }

    /// <summary>The steps that follow a series on the input's grid, which has at least one number.</summary>
    public static double[] Ahead(CapacityInput input, double[] past, KnownUsage? usage)
    {
        var history = new LoadHistory(past.Length);
        for (var i = 0; i < past.Length; i++)
            history.TryAppend(input.FirstStep + i, past[i]);
        var shape = new SeriesShape(input.StepSeconds, input.SeasonSteps, 0);
        var view = new SeriesView(new SeriesId(1), history, shape) { Usage = usage };
        return Ahead(view, input.DaySteps, input.StepsAhead);
    }

    /// <summary>The steps that follow the history of one series.</summary>
    public static double[] Ahead(SeriesView view, int daySteps, int steps)
    {
        var adjustment = view.Usage is null ? null : new UsageAdjustment(view);
        var values = (adjustment?.Adjusted ?? view.History).Values;
        var growth = view.Usage is { LogGrowthPerDay: not 0 } ? 0 : MeasuredGrowth.LogPerDay(values, daySteps);
        var period = Period(values.Length, daySteps);
        var ahead = new double[steps];
        for (var i = 0; i < ahead.Length; i++)
        {
            var back = period * ((i / period) + 1);
            ahead[i] = values[values.Length - period + (i % period)] * Math.Exp(growth * back / daySteps);
        }
        var forecast = new QuantileForecast(view.Shape.StepSeconds, s_levels, ahead, "projection", ForecastState.Ok);
        return adjustment?.Reapply(forecast).Forecast.Values ?? ahead;
    }

    private static int Period(int historySteps, int daySteps) =>
        historySteps >= WeekDays * daySteps ? WeekDays * daySteps : Math.Min(daySteps, historySteps);
}
