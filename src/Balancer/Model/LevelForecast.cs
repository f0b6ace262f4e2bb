namespace ShardStore.Balancer;

public enum LevelMethod : byte
{
    /// <summary>No method has beaten the present value.</summary>
    Present = 0,
    Daily = 1,
    Weekly = 2,
    ShortTrend = 3,
    LongTrend = 4,
}

/// <summary>The forecast of a shard's size, or of one part of its <see cref="RequestMix"/>. Positions are counted in
/// steps from the end of the history.</summary>
/// <param name="Method">The best in the backtest.</param>
/// <param name="Values">What it expects of the last known step, and then of each coming one. For
/// <see cref="LevelMethod.Present"/>, there is only the first.</param>
public sealed record LevelForecast(LevelMethod Method, float[] Values)
{
    /// <summary>The standard deviation of a normal error, in mean absolute errors.</summary>
    private const double SigmaPerError = 1.25;

    public static LevelForecast None { get; } = new(LevelMethod.Present, [0]);

    /// <summary>The distances, in steps, at which forecasts are scored.</summary>
    public static ReadOnlySpan<int> Lags => [1, 4, 12, 30];

    public bool IsUsed => Method != LevelMethod.Present;

    /// <summary>The mean absolute error at each of the <see cref="Lags"/>. Empty before the first comparison.</summary>
    public float[] Errors { get; init; } = [];

    /// <summary>The error in the backtest, divided by that of the present value.</summary>
    public double RelativeError { get; init; } = 1;

    /// <summary>The growth that the values contain, apart from any cycle.</summary>
    public double GrowthPerStep { get; init; }

    /// <summary>The standard deviation of the error that many steps from now.</summary>
    public double Spread(double steps)
    {
        var (from, error) = (0, 0.0);
        for (var i = 0; i < Errors.Length; (from, error) = (Lags[i], Errors[i]), i++)
        {
            if (steps <= Lags[i])
                return SigmaPerError * double.Lerp(error, Errors[i], (steps - from) / (Lags[i] - from));
        }
        return SigmaPerError * error;
    }

    /// <summary>Reads a quantity that jumps. The mean of a step does not show when in that step it jumps, so a rise
    /// counts half a step early. A present value that the steps around it do not explain is expected to last.</summary>
    public double Level(double now, double then, double present)
    {
        var (current, step, next) = (1 + (int)now, 1 + (int)then, 1 + (int)(then + 0.5));
        if (Math.Max(current + 1, next) >= Values.Length)
            return present;
        var (before, during, after) = (Values[current - 1], Values[current], Values[current + 1]);
        var explained = Math.Clamp(
            present, Math.Min(during, Math.Min(before, after)), Math.Max(during, Math.Max(before, after)));
        var level = Math.Max(Values[step], Values[next]) + present - explained;
        return Math.Max(level, step == current ? present : 0);
    }

    /// <summary>Reads a quantity that changes gradually, on straight lines between the middles of the steps.</summary>
    public double Change(double now, double then) => Line(then) - Line(now);

    private double Line(double position)
    {
        var at = Math.Clamp(position + 0.5, 0, Values.Length - 1);
        return double.Lerp(Values[(int)at], Values[Math.Min((int)at + 1, Values.Length - 1)], at - (int)at);
    }
}
