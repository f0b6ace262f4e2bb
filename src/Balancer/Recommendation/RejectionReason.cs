namespace ShardStore.Balancer;

/// <summary>Why a candidate was dropped. Ranked: of several that apply, the lowest is reported, so the codes run from
/// "may never be" over "not now" to "would not help". The numbers are part of the API and never reused.</summary>
public enum RejectionReason : byte
{
    None = 0,

    // May not be, whatever the load.
    AlreadyMoving = 10,
    ShardPinned = 11,
    TargetNotActive = 12,
    TargetHoldsReplica = 13,
    TargetIsNoVoter = 14,
    QuorumAtRisk = 15,
    ZoneSpreadLost = 16,
    TargetDiskFull = 17,

    // Not now.
    CoolingDown = 30,
    WouldReverse = 31,
    SourceSettling = 32,
    NodeMovesAtLimit = 34,
    ClusterMovesAtLimit = 35,
    QuietHours = 36,
    LinkTooSlow = 37,
    /// <summary>An operator vetoed moves of the shard for a while.</summary>
    Vetoed = 38,
    /// <summary>It would pay, and can wait for the next decision.</summary>
    NotLikelyYet = 39,

    // Would not help.
    TargetWouldBreach = 53,
    NoGain = 54,
    /// <summary>Allowed, but another move does more.</summary>
    LessUseful = 56,

    // Only in what earlier releases have put on record.
    TargetIsSource = 33,
    OneShardIsTheLoad = 50,
    BelowFloor = 51,
    GapTooSmall = 52,
    BelowUrgency = 55,
}
