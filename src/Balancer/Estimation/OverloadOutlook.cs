using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>One shard's part of a node's expected load. <paramref name="Cores"/> is its median at the node's peak.
/// </summary>
public readonly record struct ShardContribution(ShardId Shard, bool Leads, double Cores);

/// <summary>What lies ahead of one node. Fractions are of its capacity; times are Unix milliseconds.</summary>
public sealed record OverloadOutlook
{
    /// <summary>Least level of <see cref="High"/>: an error band is of use where the planner acts on an even chance,
    /// too.</summary>
    public const double HighLevelMin = 0.9;

    public required NodeId Node { get; init; }
    public required double Threshold { get; init; }

    public Resource Resource { get; init; }

    /// <summary>In that of a node's CPU: those of all else that it has a limit of, without their contributions.
    /// </summary>
    public ImmutableArray<OverloadOutlook> Others { get; init; } = [];

    /// <summary>Of this one and the others, what runs out first, or is likeliest to.</summary>
    public OverloadOutlook Worst =>
        Others.Prepend(this).MinBy(outlook => (outlook.BreachMsAct ?? long.MaxValue, -outlook.Probability))!;

    /// <summary>Load above the threshold that is expected within the horizon. Unit: fraction × seconds.</summary>
    public double ExcessSeconds { get; init; }

    /// <summary>Now, with moves in flight counted as done.</summary>
    public required double CurrentFraction { get; init; }
    public required double StepSeconds { get; init; }

    /// <summary>Expected load and its 0.9 quantile, or the acting one where that is higher, step by step from one step
    /// ahead.</summary>
    public required ImmutableArray<double> Median { get; init; }
    public required ImmutableArray<double> High { get; init; }

    /// <summary>The part of <see cref="Median"/> that is the node's <see cref="EntryLoad"/>. It is empty if no node has
    /// any.</summary>
    public ImmutableArray<double> Entry { get; init; } = [];

    /// <summary>Probability of passing the threshold within the horizon, in whichever step.</summary>
    public required double Probability { get; init; }

    /// <summary>What the node is likely to reach within the horizon, the present included: above
    /// <see cref="Threshold"/> exactly where it is expected to pass that.</summary>
    public required double PeakFraction { get; init; }

    /// <summary>End of the step with the highest median, or now.</summary>
    public required long PeakMs { get; init; }

    /// <summary>When it is as likely as not to have passed the threshold; null if it never is.</summary>
    public long? BreachMsP50 { get; init; }

    /// <summary>When the chance of having passed it reaches what the policy announces, an even one by default;
    /// never after <see cref="BreachMsP50"/>.</summary>
    public long? BreachMsAct { get; init; }

    /// <summary>Share of the load that rests on forecasts with too little history to act on alone.</summary>
    public double UntrustedShare { get; init; }

    /// <summary>Cores at <see cref="PeakMs"/> that belong to no shard. With <see cref="Contributions"/> they sum to the
    /// median there.</summary>
    public double BackgroundCores { get; init; }

    /// <summary>All shards with a replica here, by id. Whoever shows them puts the largest first.</summary>
    public ImmutableArray<ShardContribution> Contributions { get; init; } = [];

    /// <summary>What a record prints by itself would follow <see cref="Worst"/> for ever.</summary>
    public override string ToString() => $"{Resource} of node {Node}: peak {PeakFraction}, chance {Probability}";
}
