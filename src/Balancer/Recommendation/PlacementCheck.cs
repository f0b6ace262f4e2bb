namespace ShardStore.Balancer;

/// <summary>Whether targets may take one shard from one node at all: placement, safety and limits, without their load.
/// What does not depend on the target is worked out once: a source in a large cluster asks for hundreds of targets, for
/// each of its shards. Only a move for load may not undo the last one: that rule guards against doubt.</summary>
internal readonly struct PlacementCheck
{
    private readonly Round _round;
    private readonly MoveCandidate _move;
    private readonly MoveCause? _cause;
    private readonly bool _mayMove;
    private readonly bool _mayReverse;
    private readonly long _bytes;

    /// <param name="round">Whose rules apply.</param>
    /// <param name="move">Its target is left aside.</param>
    /// <param name="cause">Null for a move that relieves a node of load.</param>
    public PlacementCheck(Round round, MoveCandidate move, MoveCause? cause = null)
    {
        (_round, _move, _cause) = (round, move, cause);
        _mayMove = move.Kind == MoveKind.LeaderTransfer || QuorumSafety.MayMove(round.State, move);
        _mayReverse = cause is not null || !round.History.Knows(move.Shard);
        _bytes = round.State.Shards[move.Shard].SizeBytes;
    }

    /// <summary>A slow destination is better than none for these moves.</summary>
    private bool IsRequired => _cause is MoveCause.Repair or MoveCause.ReplicaCount || _cause?.IsOrder() == true;

    /// <summary>Whether the move serves a goal that counts for less than distance and the preferred zones.</summary>
    private bool IsMinor =>
        _cause is MoveCause.NearClients or MoveCause.UsedTogether || _cause?.IsForEvenness() == true;

    private bool MayLeaveLeaderZones =>
        _cause is null ? _round.Policy.Topology.OverloadOverridesLeaderZones : !IsMinor;

    public RejectionReason Of(int target)
    {
        var reason = CheckSafety(target);
        if (reason != RejectionReason.None)
            return reason;
        return !_mayReverse && WouldReverse(target) ? RejectionReason.WouldReverse : CheckTiming(target);
    }

    public RejectionReason CheckSafety(int target)
    {
        var state = _round.State;
        if (!state.Zones.MayHoldReplicas(state.Traits.Zone(target)))
            return RejectionReason.OutsideReplicaRegions;
        if (!state.Traits.IsUsable(target))
            return RejectionReason.TargetNotActive;
        if (state.Traits.IsImpaired(target) && !IsRequired)
            return state.Traits.HasSlowDisk(target) ? RejectionReason.TargetDiskSlow : RejectionReason.TargetNotActive;
        if (state.LeavesLeaderZones(_move with { To = target }) && !MayLeaveLeaderZones)
            return RejectionReason.OutsideLeaderZones;
        if (_move.Kind == MoveKind.LeaderTransfer)
            return IsVoter(target) ? CheckDistance(target) : RejectionReason.TargetIsNoVoter;
        if (state.Holds(target, _move.Shard))
            return RejectionReason.TargetHoldsReplica;
        if (!_mayMove)
            return RejectionReason.QuorumAtRisk;
        if (_cause is not null && !IsRequired
            && !state.Zones.AreComparable(state.Traits.Zone(_move.From), state.Traits.Zone(target)))
        {
            return RejectionReason.ZoneSpreadLost;
        }
        // Enough live replicas come before their zones.
        if (_cause is not (MoveCause.Repair or MoveCause.ReplicaCount)
            && !ZoneSpread.IsKept(state, _move with { To = target }, _cause == MoveCause.Drain))
        {
            return RejectionReason.ZoneSpreadLost;
        }
        return _round.Room.Fits(target, state.IncomingBytes(target), _bytes)
            ? RejectionReason.None : RejectionReason.TargetDiskFull;
    }

    public RejectionReason CheckTiming(int target)
    {
        if (_round.Limit(target, _move.Kind) is not RejectionReason.None and var reason)
            return reason;
        return double.IsInfinity(TransferCosts.Of(_round, _move with { To = target }).Seconds)
            ? RejectionReason.LinkTooSlow : RejectionReason.None;
    }

    private RejectionReason CheckDistance(int target) =>
        IsMinor && _round.State.Distance?.WouldStray(_move with { To = target }) == true
            ? RejectionReason.TooDistant
            : RejectionReason.None;

    private bool WouldReverse(int target)
    {
        var nodes = _round.State.Nodes;
        return _round.History.WouldReverse(_move.Shard, nodes[_move.From].Id, nodes[target].Id);
    }

    private bool IsVoter(int target)
    {
        foreach (var (node, isVoter) in _round.State.Replicas(_move.Shard))
        {
            if (node == target)
                return isVoter;
        }
        return false;
    }
}
