using System.Numerics.Tensors;
using ShardStore.Balancer.Forecasting;

namespace ShardStore.Balancer.Scaling;

/// <summary>
/// The quantiles of a forecast reflect its errors at all times of day, so one incident at the peak would keep the
/// peak's nodes through the night. This limits the uncertainty of each step to what its time of day has shown.
/// </summary>
public static class DailyRange
{
    private const int DaysMin = 3;
    private const int DaysMax = 7;
    private const int HoursPerDay = 24;

    /// <summary>A week does not show every load that can occur.</summary>
    private const double Margin = 2;

    /// <param name="forecast">A forecast of the steps that follow the history.</param>
    /// <param name="history">The mean load of each step.</param>
    /// <param name="daySteps">The length of a season.</param>
    public static QuantileForecast Narrow(QuantileForecast forecast, ReadOnlySpan<double> history, int daySteps)
    {
        var hour = daySteps / HoursPerDay;
        if (hour == 0 || history.Length < (DaysMin * daySteps) + hour)
            return forecast;
        var lastHourPeak = TensorPrimitives.Max(history[^hour..]);
        double[] values = [.. forecast.Values];
        for (var step = 0; step < forecast.Steps; step++)
        {
            var upper = values.AsSpan(step * ForecastLevels.Count, ForecastLevels.Count)[ForecastLevels.MedianColumn..];
            var (median, usual) = (upper[0], SortedLoadsAround(history, step, daySteps, hour));
            // A day that is busier or quieter than usual widens the range.
            var highest = Math.Max(usual[^1], Math.Max(lastHourPeak, median));
            var range = Margin * (highest - Math.Min(usual[usual.Count / 2], median));
            if (upper[^1] - median <= range)
                continue;
            var share = range / (upper[^1] - median);
            foreach (ref var value in upper)
                value = median + (share * (value - median));
        }
        return forecast with { Values = values };
    }

    /// <summary>The loads within an hour of a coming step's time of day, on the last days.</summary>
    private static List<double> SortedLoadsAround(ReadOnlySpan<double> history, int step, int daySteps, int hour)
    {
        var loads = new List<double>();
        var at = history.Length + (step % daySteps) - daySteps;
        for (var day = 0; day < DaysMax && at >= hour; day++, at -= daySteps)
            loads.AddRange(history[(at - hour)..Math.Min(at + hour + 1, history.Length)]);
        loads.Sort();
        return loads;
    }
}
