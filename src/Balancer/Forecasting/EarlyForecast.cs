using System.Globalization;
using System.Numerics.Tensors;

namespace ShardStore.Balancer.Forecasting;

/// <summary>
/// What can be said of a load in its first minutes: whether it has been climbing, and for how long. It is expected to
/// go on a little. Then it may climb as much again, or lose all of it: on the climbs of real loads such a 0.9 quantile
/// covered 0.90 to 0.95 of what came. A load that does not climb is expected to stay; that is no forecast to act on,
/// and its state says so.
/// </summary>
public static class EarlyForecast
{
    public const string MethodName = "early-trend";

    /// <summary>Shorter steps would tell nothing more.</summary>
    private const int StepSeconds = 60;

    /// <summary>How much longer a climb lasts, as a share of how long it has lasted. On real loads nothing to a quarter
    /// were equally good; those that people watch climb on.</summary>
    private const double LastsOn = 0.25;

    /// <summary>The mean of so many samples is the level of a load that does not climb.</summary>
    private const int LevelSamples = 6;

    /// <summary>Now is the middle of the first step: on the grid of the clock, a climb would be hidden in the first
    /// half of each.</summary>
    /// <param name="samples">The newest of the load, evenly spaced, all finite, oldest first; 1 to 256.</param>
    /// <param name="sampleSeconds">Time between two of them.</param>
    /// <param name="steps">1 to <see cref="ForecastLevels.StepsMax"/>.</param>
    public static QuantileForecast Of(ReadOnlySpan<double> samples, double sampleSeconds, int steps)
    {
        ForecastLevels.CheckSteps(steps);
        var climb = LoadClimb.Find(samples);
        var course = climb ?? Level(samples);
        Span<double> path = stackalloc double[steps];
        Span<double> deviations = stackalloc double[steps];
        for (var step = 0; step < path.Length; step++)
        {
            var distance = step * StepSeconds / sampleSeconds;
            path[step] = course.Level + (course.PerSample * Math.Min(distance, LastsOn * course.Samples));
            // What a load has wandered in the samples it goes on to wander.
            deviations[step] = double.Hypot(
                course.Noise * Math.Sqrt(1 + (distance / samples.Length)),
                course.PerSample * Math.Min(distance, course.Samples));
        }

        return new QuantileForecast(
            StepSeconds, ForecastLevels.All, ErrorBand.Normal(deviations).Around(path, floor: 0), MethodName,
            climb is null ? ForecastState.NotEnoughHistory : ForecastState.Ok,
            climb is null
                ? $"too little history, and no rise within the last {Whole(samples.Length * sampleSeconds)} s"
                : $"too little history, but the load has been rising for {Whole(course.Samples * sampleSeconds)} s")
        {
            AgeSeconds = StepSeconds / 2.0,
            IsOneGuess = true,
        };
    }

    /// <summary>The same with what profiles say, which is reason enough to act. They are taken at their word, because
    /// there is no history to judge them by.</summary>
    public static (QuantileForecast Forecast, IReadOnlyList<ForecastPart> Parts) WithUsage(
        ReadOnlySpan<double> samples, double sampleSeconds, int steps, KnownUsage usage, double nowUnixSeconds)
    {
        double[] cameTrue = [.. Enumerable.Repeat(1.0, usage.Parts.Count + 1)];
        var now = nowUnixSeconds / sampleSeconds;
        var traces = new UsageTraces(usage, sampleSeconds, now, now - samples.Length, samples.Length);
        var adjusted = samples.ToArray();
        for (var i = 0; i < adjusted.Length; i++)
        {
            adjusted[i] /= Math.Exp(traces.Total(cameTrue, i));
        }

        var plain = Of(adjusted, sampleSeconds, steps);
        var first = (nowUnixSeconds - plain.AgeSeconds) / StepSeconds;
        var (forecast, parts) = new UsageEffect(usage, cameTrue, first).Apply(plain, first);
        return (forecast.Announced is null ? forecast : forecast with { State = ForecastState.Ok }, parts);
    }

    private static string Whole(double seconds) => seconds.ToString("0", CultureInfo.InvariantCulture);

    private static LoadClimb Level(ReadOnlySpan<double> samples)
    {
        var newest = samples[^Math.Min(LevelSamples, samples.Length)..];
        var level = TensorPrimitives.Sum(newest) / newest.Length;
        var squares = 0.0;
        foreach (var sample in samples)
        {
            squares += (sample - level) * (sample - level);
        }

        return new LoadClimb(0, 0, level, Math.Sqrt(squares / samples.Length));
    }
}
