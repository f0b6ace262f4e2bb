using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>Client traffic of the shard in the window of the move, by the median forecast: ops in all, and their rate
/// relative to the shard's mean over the horizon (below 1 is a trough).</summary>
public readonly record struct ClientImpact(double Ops, double RelativeTraffic);

public enum MoveCause : byte
{
    /// <summary>The node is expected to pass its threshold within the horizon.</summary>
    ForecastOverload = 1,
    /// <summary>The node is over its threshold now.</summary>
    Overload = 2,
    /// <summary>The node is to be emptied.</summary>
    Drain = 3,
    /// <summary>The source has been silent for longer than the policy allows.</summary>
    Repair = 4,
    /// <summary>The shard has more or fewer replicas than the cluster's replica count.</summary>
    ReplicaCount = 5,
    /// <summary>The shard's replicas can be spread better over the regions and zones that may hold them.</summary>
    ZoneSpread = 6,
    /// <summary>The source is in maintenance and hands over its leaderships.</summary>
    Maintenance = 7,
    /// <summary>The source leads more than its share of the shards.</summary>
    EvenLeaders = 8,
    /// <summary>The source holds more than its share of the replicas.</summary>
    EvenReplicas = 9,
    /// <summary>The source stores more than its share of the bytes.</summary>
    EvenBytes = 10,
    /// <summary>The target is to lead the shards that transactions use together with this one.</summary>
    UsedTogether = 11,
    /// <summary>Most requests for the shard arrive at the standalone port of the target.</summary>
    NearClients = 12,
    /// <summary>The source syncs its log much more slowly than the other nodes.</summary>
    SlowDisk = 13,
    /// <summary>A leader in the target's zone saves delay or traffic.</summary>
    Distance = 14,
    /// <summary>The policy prefers the target's zone for leaders.</summary>
    PreferredZone = 15,
}

public static class MoveCauses
{
    /// <summary>Whether an operator ordered the move, so that it needs no approval and cannot be vetoed.</summary>
    public static bool IsOrder(this MoveCause cause) => cause is MoveCause.Drain or MoveCause.Maintenance;

    /// <summary>Whether the move relieves a node of load.</summary>
    public static bool IsForLoad(this MoveCause cause) => cause is MoveCause.ForecastOverload or MoveCause.Overload;

    /// <summary>Whether the move is meant to make the placement uneven; see <see cref="DeliberateMove"/>.</summary>
    public static bool IsDeliberate(this MoveCause cause) => cause.IsForLoad() || cause.FollowsClients();

    public static bool FollowsClients(this MoveCause cause) => cause is MoveCause.NearClients or MoveCause.Distance;

    /// <summary>Whether the move maintains the placement.</summary>
    public static bool IsForPlacement(this MoveCause cause) => cause >= MoveCause.Repair;

    public static bool IsForEvenness(this MoveCause cause) =>
        cause is MoveCause.EvenLeaders or MoveCause.EvenReplicas or MoveCause.EvenBytes;
}

/// <summary>What the move buys: the source node's outlook before and after it. Peaks are fractions of its
/// capacity; overload is the expected load above the threshold, in fraction × seconds over the horizon.</summary>
public readonly record struct MoveGain(
    double ProbabilityBefore, double ProbabilityAfter, double PeakBefore, double PeakAfter,
    double OverloadSecondsAvoided);

/// <summary>A candidate that was not taken, and the first rule that forbade it.</summary>
public sealed record RejectedMove(ShardId Shard, NodeId From, NodeId To, MoveKind Kind, RejectionReason Reason);

/// <summary>One row of the ranked list. Times are Unix milliseconds.</summary>
public sealed record Recommendation
{
    public required ShardId Shard { get; init; }
    public required NodeId From { get; init; }
    public required NodeId To { get; init; }
    public required MoveKind Kind { get; init; }
    public required MoveCause Cause { get; init; }

    /// <summary>Set on both rows of a swap, each naming the other's shard: two leaderships change places between two
    /// nodes; the one that comes back may have to bring its bytes. They start together or not at all, and cause,
    /// breach, urgency and gain are those of the node that the larger one leaves. Null: the row stands alone.</summary>
    public ShardId? SwappedFor { get; init; }

    /// <summary>Whether it is the half of a swap that comes to the node which is relieved.</summary>
    public bool IsReturn => Expected.Return?.Shard == Shard;

    /// <summary>When it is as likely as not that the source has passed its threshold; null if it never is within the
    /// horizon.</summary>
    public long? BreachMsP50 { get; init; }

    /// <summary>When two runs in five have passed it, if the policy acts on the 0.6 quantile. This is the time to plan
    /// for, and it is never after <see cref="BreachMsP50"/>.</summary>
    public long? BreachMsAct { get; init; }

    /// <summary>Latest start that still ends before the breach. In the past when the move cannot end in time; null for
    /// a drain, and against a mere chance.</summary>
    public long? DeadlineMs { get; init; }

    /// <summary>When it is best begun. Start no row before its time.</summary>
    public required long ExecuteAtMs { get; init; }

    /// <summary>A row not started by then is void: decide again.</summary>
    public required long ExpiresMs { get; init; }

    public required Urgency Urgency { get; init; }
    public required TransferCost Cost { get; init; }
    public required ClientImpact Impact { get; init; }
    public MoveGain Gain { get; init; }

    /// <summary>What to compare with when the move is over.</summary>
    public MoveExpectation Expected { get; init; } = new();

    public bool EndsInTime { get; init; }
    public ImmutableArray<RejectedMove> Alternatives { get; init; } = [];
    public required long PolicyVersion { get; init; }
    public required string Strategy { get; init; }

    /// <summary>One sentence for people: cause, numbers, choice.</summary>
    public required string Explanation { get; init; }
}
