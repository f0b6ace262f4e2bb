using System.Numerics.Tensors;
using ShardStore.Balancer.Forecasting;

namespace ShardStore.Balancer.Scaling;

/// <summary>
/// A forecast describes the mean of each step, but a single minute can overload a cluster. This adds the peaks that
/// recent means have hidden, such as those of an hourly job, to the uncertainty of a forecast.
/// </summary>
public static class ShortPeaks
{
    /// <summary>The load history keeps this many single minutes.</summary>
    public const int WindowMinutes = 240;

    /// <param name="forecast">A forecast of step means.</param>
    /// <param name="minutes">The load in each minute up to the end of the last step. NaN means unknown.</param>
    public static QuantileForecast Widen(QuantileForecast forecast, ReadOnlySpan<double> minutes)
    {
        var excess = Excess(minutes, Math.Max(1, (int)Math.Round(forecast.StepSeconds / 60)));
        Array.Sort(excess);
        double[] values = [.. forecast.Values];
        for (var column = ForecastLevels.MedianColumn + 1; column < ForecastLevels.Count; column++)
        {
            var peak = SortedColumns.Quantile(excess, width: 1, column: 0, ForecastLevels.All[column]);
            for (var row = 0; peak > 0 && row < values.Length; row += ForecastLevels.Count)
            {
                // The forecast's error and the peak are treated as independent, so their squares add up.
                var median = values[row + ForecastLevels.MedianColumn];
                values[row + column] = median + double.Hypot(values[row + column] - median, peak);
            }
        }
        return forecast with { Values = values };
    }

    /// <summary>How far each minute exceeded the means of its own step and the adjacent ones. Without those, the
    /// normal minutes next to an outage or a lasting jump would look like peaks.</summary>
    private static double[] Excess(ReadOnlySpan<double> minutes, int perStep)
    {
        var means = new double[Math.Min(minutes.Length, WindowMinutes) / perStep];
        minutes = minutes[^(means.Length * perStep)..];
        for (var step = 0; step < means.Length; step++)
            means[step] = TensorPrimitives.Sum(minutes.Slice(step * perStep, perStep)) / perStep;
        var excess = new double[WindowMinutes];
        for (var minute = perStep; minute < minutes.Length; minute++)
        {
            var step = minute / perStep;
            var level = TensorPrimitives.Max<double>(means.AsSpan((step - 1)..Math.Min(step + 2, means.Length)));
            excess[minute] = double.MaxNumber(0, minutes[minute] - level);
        }
        return excess;
    }
}
