namespace ShardStore.Balancer;

/// <summary>Why a forecast looks as it does.</summary>
public enum ForecastState : byte
{
    Ok = 1,
    /// <summary>Too few samples: the values repeat the last level and must not be acted on alone.</summary>
    NotEnoughHistory = 2,
    /// <summary>The chosen model failed (missing, damaged, gave NaN); a baseline answers instead.</summary>
    Fallback = 3,
}

/// <summary>Quantiles of one series for steps 1..Steps. <paramref name="Values"/> is row-major: step after step, each
/// with one value per level; within a step they never fall.</summary>
public sealed record QuantileForecast(
    double StepSeconds, double[] Levels, double[] Values, string Method, ForecastState State, string? Reason = null)
{
    /// <summary>What <see cref="ErrorLeft"/> is counted over.</summary>
    public const int ErrorLeftSteps = 5;

    /// <summary>Time since the end of the last known sample, which the steps count from. Unit: seconds. A planner that
    /// took step 1 for the step from now on would see every breach up to a step too late.</summary>
    public double AgeSeconds { get; init; }

    /// <summary>Of an error that such forecasts showed at first, the share that was left
    /// <see cref="ErrorLeftSteps"/> steps later on this series. 0 to 1; 1 where nothing is known.</summary>
    public double ErrorLeft { get; init; } = 1;

    /// <summary>All its steps rest on one guess: a limit that the worst of them stays below, all do.</summary>
    public bool IsOneGuess { get; init; }

    /// <summary>Null unless a window or an event begins or ends around its steps.</summary>
    public AnnouncedUsage? Announced { get; init; }

    /// <summary>Values of the history it was computed from.</summary>
    public int HistoryCount { get; init; }

    public int Steps => Values.Length / Levels.Length;

    /// <summary>Value at 1-based <paramref name="step"/> for a level that is one of <see cref="Levels"/>.</summary>
    public double At(int step, double level)
    {
        var column = Array.IndexOf(Levels, level);
        ArgumentOutOfRangeException.ThrowIfNegative(column, nameof(level));
        return Values[((step - 1) * Levels.Length) + column];
    }

    /// <summary>The median in each step, which is divided where a window or an event begins or ends. Times are in
    /// seconds from the start of the first step.</summary>
    public IEnumerable<(double From, double To, double Median)> MedianPieces()
    {
        double[] times =
        [
            .. Enumerable.Range(0, Steps + 1).Select(step => step * StepSeconds)
                .Union((Announced?.Edges ?? []).Where(at => at > 0 && at < Steps * StepSeconds)).Order(),
        ];
        return times.Zip(times.Skip(1), (from, to) =>
            (from, to, PlainMedian((from + to) / 2) * (Announced?.At((from + to) / 2) ?? 1)));
    }

    /// <summary>The median in a short period, with the highest announced factor in it.</summary>
    public double MedianPeak(double from, double to) => PlainMedian((from + to) / 2) * (Announced?.Max(from, to) ?? 1);

    /// <summary>The median without windows and events, in seconds from the start of the first step.</summary>
    internal double PlainMedian(double seconds)
    {
        var step = (int)Math.Clamp(seconds / StepSeconds, 0, Steps - 1);
        return At(step + 1, 0.5) / (Announced?.OfStep(step) ?? 1);
    }

    /// <summary>All values without windows and events.</summary>
    internal double[] PlainValues() =>
        [.. Values.Select((value, at) => value / (Announced?.OfStep(at / Levels.Length) ?? 1))];
}
