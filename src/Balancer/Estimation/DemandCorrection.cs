using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>What forecasts and the last measurements have been worth in this cluster, so many seconds ahead. Learnt by
/// <see cref="DemandCalibration"/>; the defaults take forecasts at their word.</summary>
public sealed record DemandCorrection(double Seconds)
{
    /// <summary>Weight of the forecast's small changes.</summary>
    public double Course { get; init; } = 1;

    /// <summary>Weight of the way back from demand now to its forecast.</summary>
    public double Return { get; init; } = 1;

    /// <summary>Weights of a <see cref="DemandDrift"/>: above 0 it goes on, below 0 it was noise.</summary>
    public DemandDrift Drift { get; init; }

    /// <summary>Errors, in those that were expected.</summary>
    public double Spread { get; init; } = 1;

    /// <summary>How much the errors of shards go together: 0 not at all, 1 all at once.</summary>
    public double Correlation { get; init; } = 0.5;

    internal double Median(DemandSigns signs, DemandDrift drift) => double.MaxNative(0, signs.Base
        + (Course * signs.Course) + (Return * signs.Return)
        + (Drift.SinceLast * drift.SinceLast) + (Drift.SinceMean * drift.SinceMean));

    /// <summary>Between those that are known, which come nearest first; the first and the last hold beyond.</summary>
    internal static DemandCorrection At(ImmutableArray<DemandCorrection> known, double seconds)
    {
        if (known.IsEmpty)
            return new DemandCorrection(seconds);
        var next = 0;
        while (next < known.Length && known[next].Seconds < seconds)
            next++;
        if (next == 0 || next == known.Length)
            return known[Math.Min(next, known.Length - 1)];
        var (a, b) = (known[next - 1], known[next]);
        var part = (seconds - a.Seconds) / (b.Seconds - a.Seconds);
        return new DemandCorrection(seconds)
        {
            Course = double.Lerp(a.Course, b.Course, part),
            Return = double.Lerp(a.Return, b.Return, part),
            Drift = new DemandDrift(
                double.Lerp(a.Drift.SinceLast, b.Drift.SinceLast, part),
                double.Lerp(a.Drift.SinceMean, b.Drift.SinceMean, part)),
            Spread = double.Lerp(a.Spread, b.Spread, part),
            Correlation = double.Lerp(a.Correlation, b.Correlation, part),
        };
    }
}
