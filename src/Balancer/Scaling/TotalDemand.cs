using ShardStore.Balancer.Capacity;
using ShardStore.Balancer.Forecasting;

namespace ShardStore.Balancer.Scaling;

/// <summary>
/// Forecasts the requests of a whole cluster. The sum of the shards' histories is forecast as one series, because the
/// sum of their quantiles would overstate its error. Only shards with a usage profile keep their own forecasts.
/// Beyond the forecast, the last week or day repeats (<see cref="DemandProjection"/>).
/// </summary>
public static class TotalDemand
{
    /// <summary>A day of one-minute steps.</summary>
    private const int StepsMax = 1440;

    /// <summary>No shard has this id.</summary>
    private static readonly SeriesId s_total = new(0);

    /// <summary>A history that ends earlier than the others holds its last value.</summary>
    public static SeriesView Sum(IReadOnlyList<SeriesView> shards)
    {
        var newest = shards.MaxBy(shard => shard.History.LastStep);
        var sums = new double[shards.Max(shard => shard.History.Count)];
        var first = newest.History.LastStep - sums.Length + 1;
        foreach (var history in shards.Select(shard => shard.History))
        {
            var offset = history.LastStep - history.Count + 1 - first;
            var values = history.Values;
            for (var i = (int)Math.Max(0, offset); i < sums.Length; i++)
                sums[i] += values[(int)Math.Min(i - offset, values.Length - 1)];
        }
        var total = new LoadHistory(newest.History.Capacity);
        for (var i = 0; i < sums.Length; i++)
            total.TryAppend(first + i, sums[i]);
        return new SeriesView(s_total, total, newest.Shape);
    }

    /// <summary>Operations per second, for a season if that much history exists.</summary>
    /// <param name="shards">At least one series.</param>
    /// <param name="round">Their forecasts, in the same order.</param>
    /// <param name="forecaster">Forecasts the sum, and keeps its accuracy statistics.</param>
    public static QuantileForecast Forecast(
        IReadOnlyList<SeriesView> shards, ForecastRound round, DemandForecaster forecaster)
    {
        var season = shards[0].Shape.SeasonSteps;
        var parts = shards.Zip(round.Series.Select(series => series.Forecast))
            .Where(part => part.First.Usage is not null).ToList();
        if (shards.Where(shard => shard.Usage is null).ToArray() is [_, ..] plain && Sum(plain) is var sum)
        {
            var forecast = forecaster.Forecast([sum], ForecastLevels.StepsMax).Series[0].Forecast;
            forecaster.Pause?.Invoke();
            parts.Add((sum, DailyRange.Narrow(forecast, sum.History.Values, season)));
        }
        var steps = parts.TrueForAll(part => part.First.History.Count >= season)
            ? Math.Clamp(season, ForecastLevels.StepsMax, StepsMax)
            : ForecastLevels.StepsMax;
        var values = new double[steps * ForecastLevels.Count];
        foreach (var (series, forecast) in parts)
        {
            forecaster.Pause?.Invoke();
            Add(values, series, forecast);
        }
        return parts[^1].Second with { Values = values };
    }

    /// <summary>The values of a forecast, continued to that many steps if the series has a whole season.</summary>
    internal static double[] Extend(SeriesView series, QuantileForecast forecast, int steps)
    {
        var hasSeason = series.History.Count >= series.Shape.SeasonSteps;
        var values = new double[(hasSeason ? steps : Math.Min(steps, forecast.Steps)) * ForecastLevels.Count];
        Add(values, series, forecast);
        return values;
    }

    private static void Add(double[] values, SeriesView series, QuantileForecast forecast)
    {
        var width = ForecastLevels.Count;
        var projected = values.Length > forecast.Values.Length
            ? DemandProjection.Ahead(series, series.Shape.SeasonSteps, values.Length / width)
            : [];
        var last = forecast.Values.AsSpan(^width);
        for (var i = 0; i < values.Length; i++)
        {
            var value = i < forecast.Values.Length
                ? forecast.Values[i]
                : projected[i / width] + last[i % width] - last[ForecastLevels.MedianColumn];
            values[i] += Math.Max(0, value);
        }
    }
}
