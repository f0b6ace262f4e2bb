using System.Collections.Immutable;

namespace ShardStore.Balancer.Learning;

/// <summary>Everything that the tuning agent has learned about a cluster. Its size is bounded.</summary>
public sealed record LearningState
{
    private const int EvidenceBandPercent = 5;

    /// <summary>The weight that displayed evidence keeps per interval, for a half-life of 17 hours.</summary>
    private const double EvidenceKept = 0.99;

    /// <summary>The workload mix changes at these shares of writes. The gap keeps it from flapping.</summary>
    private const double MostlyWritesFrom = 0.55;
    private const double MostlyReadsFrom = 0.45;

    /// <summary>The latency target that the evidence refers to.</summary>
    public double LatencyTargetMs { get; init; } = AgentRules.Default.LatencyTargetMs;

    public long Intervals { get; init; }

    /// <summary>The current workload mix. Writes wait for disks and followers, so they have their own knee.</summary>
    public bool IsMostlyWrites { get; init; }

    /// <summary>The belief for the current workload mix.</summary>
    public KneeBelief Belief { get; init; } = KneeBelief.Prior;

    /// <summary>The belief for the other workload mix, if that has ever occurred.</summary>
    public KneeBelief? OtherBelief { get; init; }

    public MoveCost Transfers { get; init; }

    public MoveCost Copies { get; init; }

    public KneeMargin Margin { get; init; }

    /// <summary>The agent's latest choice, whether it applies or not.</summary>
    public TuningKnobs Choice { get; init; } = TuningKnobs.Neutral;

    public LearningGuard Guard { get; init; }

    /// <summary>Recent undisturbed node-seconds by utilization, in steps of five percent, for operators.</summary>
    public ImmutableArray<LoadBin> Evidence { get; init; } = [];

    /// <summary>Whether a state that was read from a file can be used.</summary>
    public bool IsWellFormed() => Choice is not null && Fits(Belief) && (OtherBelief is null || Fits(OtherBelief))
        && Transfers.Variance >= 0 && Copies.Variance >= 0 && Margin is { LoadPoints: >= 0, MovePoints: >= 0 }
        && !Evidence.IsDefault && Evidence.All(bin => bin.Percent is >= 0 and <= LoadHistogram.PercentMax);

    /// <summary>A mix that occurs for the first time starts from the belief for the other one.</summary>
    internal LearningState WithMix(double? writeShare) =>
        (IsMostlyWrites ? writeShare < MostlyReadsFrom : writeShare > MostlyWritesFrom)
            ? this with { IsMostlyWrites = !IsMostlyWrites, Belief = OtherBelief ?? Belief, OtherBelief = Belief }
            : this;

    internal LearningState WithEvidence(LoadBin[] bins)
    {
        var bands = new LoadHistogram();
        foreach (var (percent, seconds, degraded) in Evidence.Where(band => band.Seconds >= 1))
            bands.Add(new LoadBin(percent, EvidenceKept * seconds, EvidenceKept * degraded));
        foreach (var bin in bins)
            bands.Add(bin with { Percent = (bin.Percent + 2) / EvidenceBandPercent * EvidenceBandPercent });
        return this with { Intervals = Intervals + 1, Belief = Belief.After(bins), Evidence = [.. bands.Bins()] };
    }

    private static bool Fits(KneeBelief? belief) => belief is { Chances.IsDefault: false }
        && belief.Chances.Length == LatencyCurve.All.Count && belief.Chances.All(chance => chance is >= 0 and <= 1);
}
