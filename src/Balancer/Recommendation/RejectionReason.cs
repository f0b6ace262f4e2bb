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
    /// <summary>Every usable node holds the shard already.</summary>
    NoFreeNode = 18,
    TargetDiskSlow = 19,
    OutsideLeaderZones = 20,
    OutsideReplicaRegions = 21,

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
    /// <summary>The shard's last move failed a moment ago.</summary>
    RetryingLater = 40,
    /// <summary>A move that only evens out waits until its nodes have CPU to spare, and a long copy until the shard
    /// has less traffic.</summary>
    BusierThanUsual = 41,

    // Would not help.
    TargetWouldBreach = 53,
    NoGain = 54,
    /// <summary>Allowed, but another move does more.</summary>
    LessUseful = 56,
    /// <summary>Evening out would take the leader away from its clients or its majority.</summary>
    TooDistant = 57,

    // Only in what earlier releases have put on record.
    TargetIsSource = 33,
    OneShardIsTheLoad = 50,
    BelowFloor = 51,
    GapTooSmall = 52,
    BelowUrgency = 55,
}
