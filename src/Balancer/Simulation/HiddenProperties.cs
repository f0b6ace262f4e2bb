namespace ShardStore.Balancer.Simulation;

/// <summary>How a simulated cluster differs from what its policy assumes.</summary>
public enum HiddenKind
{
    /// <summary>The policy is right: the knee is at its threshold, and clients do not notice moves.</summary>
    Nominal = 1,
    EarlyKnee = 2,
    LateKnee = 3,
    CostlyMoves = 4,
    /// <summary>An early knee and costly moves.</summary>
    Both = 5,
    /// <summary>Nominal on the first day, and <see cref="Both"/> afterwards.</summary>
    Worsens = 6,
    /// <summary><see cref="Both"/> on the first day, and nominal afterwards.</summary>
    Improves = 7,
}

/// <summary>The properties of a simulated cluster that are hidden from the planner and the agent.</summary>
/// <param name="Knee">The CPU utilization at which one second in ten misses the latency target.</param>
/// <param name="Burstiness">The relative deviation of a second's load from the mean of its tick.</param>
/// <param name="TransferSeconds">How long a leader transfer degrades both of its nodes.</param>
/// <param name="CopyShare">The share of a copy's duration for which it degrades both of its nodes.</param>
public sealed record HiddenProperties(double Knee, double Burstiness, double TransferSeconds, double CopyShare)
{
    /// <summary>Keeps these draws apart from those of shards and nodes, whose indexes are not negative.</summary>
    private const long Stream = -1;

    /// <param name="threshold">The policy's threshold.</param>
    /// <param name="day">The scored day, from 0.</param>
    public static HiddenProperties Draw(HiddenKind kind, double threshold, ulong seed, int day)
    {
        var nominal = new HiddenProperties(threshold, Between(0, 0.02, 0.05), 0, 0);
        var costly = nominal with { TransferSeconds = Between(1, 2, 8), CopyShare = Between(2, 0.3, 1) };
        var early = threshold * Between(3, 0.7, 0.85);
        return (kind, day) switch
        {
            (HiddenKind.EarlyKnee, _) => nominal with { Knee = early },
            (HiddenKind.LateKnee, _) => nominal with { Knee = double.Lerp(threshold, 1, Between(4, 0.4, 0.75)) },
            (HiddenKind.CostlyMoves, _) => costly,
            (HiddenKind.Both, _) or (HiddenKind.Worsens, > 0) or (HiddenKind.Improves, 0) =>
                costly with { Knee = early },
            _ => nominal,
        };

        double Between(int trait, double min, double max) =>
            double.Lerp(min, max, SeededDraw.Uniform(SeededDraw.Mix(seed, Stream, trait)));
    }
}
