using ShardStore.Balancer;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Why a move was not taken, in words.</summary>
internal static class RejectionTexts
{
    public static string Of(RejectionReason reason) => reason switch
    {
        RejectionReason.AlreadyMoving => "the shard is already moving",
        RejectionReason.ShardPinned => "the policy pins the shard",
        RejectionReason.TargetNotActive => "the destination is down, unstable, in maintenance or being drained",
        RejectionReason.TargetHoldsReplica => "the destination already has a replica",
        RejectionReason.TargetIsNoVoter => "the replica on the destination is not a voter",
        RejectionReason.QuorumAtRisk => "the shard could lose its quorum during the move",
        RejectionReason.ZoneSpreadLost => "more replicas could share a zone or region, or leave the preferred zones",
        RejectionReason.TargetDiskFull => "the destination does not have enough disk space or memory",
        RejectionReason.TargetDiskSlow => "the destination has a slow disk",
        RejectionReason.OutsideLeaderZones => "the policy prefers the source's zone for leaders",
        RejectionReason.OutsideReplicaRegions => "the policy allows no replicas in the destination's region",
        RejectionReason.TooDistant => "the leader would be farther from its clients or from a majority",
        RejectionReason.CoolingDown => "the shard moved recently and is in its cooldown",
        RejectionReason.WouldReverse => "it would undo an earlier move",
        RejectionReason.SourceSettling => "the source has just shed load and is still being measured",
        RejectionReason.TargetIsSource => "the destination is shedding load itself",
        RejectionReason.NodeMovesAtLimit => "the node has reached the policy's limit on concurrent moves",
        RejectionReason.ClusterMovesAtLimit => "the cluster has reached the policy's limit on concurrent moves",
        RejectionReason.QuietHours => "the policy's quiet hours are in effect",
        RejectionReason.Vetoed => "an operator has vetoed moves of the shard",
        RejectionReason.LinkTooSlow => "the shard receives writes faster than it can be copied",
        RejectionReason.NotLikelyYet => "the overload is not near or likely enough yet",
        RejectionReason.NoFreeNode => "every usable node already has a replica of the shard",
        RejectionReason.RetryingLater => "an earlier attempt failed a short time ago",
        RejectionReason.BusierThanUsual => "the copy is waiting until the shard has less traffic",
        RejectionReason.OneShardIsTheLoad => "the shard would overload the destination by itself",
        RejectionReason.BelowFloor => "the shard's load is too small to matter",
        RejectionReason.GapTooSmall => "the source and the destination have almost the same load",
        RejectionReason.TargetWouldBreach => "the destination would be overloaded",
        RejectionReason.NoGain => "the benefit would be too small",
        RejectionReason.BelowUrgency => "it is not urgent enough",
        RejectionReason.LessUseful => "another move has a greater benefit",
        _ => reason.ToString(),
    };
}
