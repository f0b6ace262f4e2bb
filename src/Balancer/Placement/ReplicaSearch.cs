namespace ShardStore.Balancer;

/// <summary>Finds the moves that a valid placement needs, whatever they cost: repairs, changes of the replica count,
/// zones, drains and the hand-over before maintenance. Each sequence is lazy, and expects the caller to count an action
/// as done before it asks for the next.</summary>
internal sealed class ReplicaSearch(Round round)
{
    /// <summary>Nodes that repairs consider as targets in one round, however many shards find none.</summary>
    private const int TargetsSeenMax = 65_536;

    private readonly PlanState _state = round.State;
    private readonly ReplicaRules _rules = round.State.Rules;

    private enum Need
    {
        Replica,
        Zone,
        Removal,
    }

    private TargetSearch Targets => field ??= new TargetSearch(round);

    public IEnumerable<PlannedAction> HandOvers() => TransferAll(
        MoveCause.Maintenance, node => round.Snapshot.MaintainsPlacement && node.InMaintenance, _ => true);

    /// <summary>A shard without a majority of healthy replicas keeps its leader, because its writes wait for a slow
    /// disk whichever node leads.</summary>
    public IEnumerable<PlannedAction> OffSlowDisks() =>
        TransferAll(MoveCause.SlowDisk, node => node.HasSlowDisk, HasHealthyMajority);

    /// <summary>A drain is an order: each shard goes where it does least harm, whatever that is.</summary>
    public IEnumerable<PlannedAction> Drains()
    {
        for (var node = 0; node < _state.Nodes.Length; node++)
        {
            if (_state.Nodes[node] is not ({ State: NodeState.Draining } or { IsLeaving: true }))
                continue;
            foreach (var shard in _state.ShardsOf(node).ToArray().Order())
            {
                var voters = _rules.Voters(shard);
                var action = round.Snapshot.MaintainsPlacement && voters.All > voters.Wanted
                    ? Remove(shard, node, MoveCause.Drain)
                    : Send(shard, node, MoveKind.ReplicaMove, MoveCause.Drain);
                if (action is { } found)
                    yield return found;
            }
        }
    }

    /// <summary>Shards with the fewest live replicas come first, and among those the small ones, which are safe again
    /// soonest.</summary>
    public IEnumerable<PlannedAction> Repairs()
    {
        var needy = new PriorityQueue<int, (Need Need, int Live, long Bytes, int Shard)>();
        for (var shard = 0; shard < _state.Shards.Length; shard++)
        {
            var voters = _rules.Voters(shard);
            if (NeedOf(shard, voters) is { } need && !round.IsMoving(shard))
                needy.Enqueue(shard, (need, voters.Live, _state.Shards[shard].SizeBytes, shard));
        }
        var seenBefore = Targets.Seen;
        while (Targets.Seen - seenBefore < TargetsSeenMax && needy.TryDequeue(out var shard, out var place))
        {
            if (Fix(shard, place.Need) is { } action)
                yield return action;
            else if (!round.MayMoveReplica)
                yield break;
        }
    }

    private IEnumerable<PlannedAction> TransferAll(
        MoveCause cause, Func<NodeLoad, bool> isSource, Func<int, bool> helps)
    {
        for (var node = 0; node < _state.Nodes.Length; node++)
        {
            if (!isSource(_state.Nodes[node]) || _state.Traits.State(node) == NodeState.Down)
                continue;
            foreach (var shard in _state.ShardsOf(node).ToArray().Order())
            {
                if (_state.Leader(shard) == node && helps(shard)
                    && Send(shard, node, MoveKind.LeaderTransfer, cause) is { } action)
                {
                    yield return action;
                }
            }
        }
    }

    private bool HasHealthyMajority(int shard) => _rules.Voters(shard).All / 2
        < Voters(shard).Count(node => _state.Traits.IsResponsive(node) && !_state.Traits.HasSlowDisk(node));

    private Need? NeedOf(int shard, VoterCount voters) =>
        voters.Lost > 0 || voters.All < voters.Wanted ? Need.Replica
        : voters.All > voters.Wanted ? Need.Removal
        : _rules.IsCrowded(shard) ? Need.Zone
        : null;

    private PlannedAction? Fix(int shard, Need need)
    {
        var voters = _rules.Voters(shard);
        if (voters.Lost > 0)
        {
            var lost = Voters(shard).Where(_rules.IsLost).MinBy(node => round.Limit(node, MoveKind.ReplicaMove));
            return voters.All > voters.Wanted
                ? Remove(shard, lost, MoveCause.Repair)
                : Send(shard, lost, MoveKind.ReplicaMove, MoveCause.Repair);
        }
        if (need == Need.Replica)
        {
            return _state.Leader(shard) is not PlanState.NoNode and var leader
                ? Send(shard, leader, MoveKind.AddReplica, MoveCause.ReplicaCount)
                : null;
        }
        // The drain takes a replica away, and chooses its new zone itself.
        if (!Voters(shard).All(_rules.Stays))
            return null;
        var from = Spare(shard, Voters(shard).Where(node => need == Need.Removal || _rules.IsMisplaced(shard, node)));
        if (need == Need.Removal)
            return Remove(shard, from, MoveCause.ReplicaCount);
        // A node that may come back costs no copy.
        return voters.Live < voters.All ? null : Send(shard, from, MoveKind.ReplicaMove, MoveCause.ZoneSpread);
    }

    /// <summary>The voter that the shard misses least: one in its most crowded zone. Among those it is one that is
    /// down, or else one that nobody put there on purpose, on the node that is farthest above its share.</summary>
    private int Spare(int shard, IEnumerable<int> voters) => voters.MaxBy(node => (
        _rules.CrowdingOf(shard, _state.Traits.Zone(node), node).Rank,
        _state.Traits.State(node) == NodeState.Down,
        round.HasKept(shard, node),
        !_state.Evenness!.WouldUndo(new MoveCandidate(shard, node, PlanState.NoNode, MoveKind.ReplicaMove)),
        Math.Round(_state.Evenness.ReplicaGain(node, -1, _state.Evenness.BytesOf(shard)), 3),
        _state.Leader(shard) != node,
        node));

    private PlannedAction? Send(int shard, int from, MoveKind kind, MoveCause cause)
    {
        round.Refusals?.BeginSearch();
        var away = new MoveCandidate(shard, from, PlanState.NoNode, kind);
        var reason = round.Rest(away, cause);
        if (reason == RejectionReason.None && cause.IsForPlacement() && kind.CopiesData() && !_rules.HasFreeNode(shard))
            reason = RejectionReason.NoFreeNode;
        if (reason == RejectionReason.None)
            return Targets.Find(away, cause);
        round.Refusals?.Add(away, reason);
        return null;
    }

    private PlannedAction? Remove(int shard, int from, MoveCause cause)
    {
        round.Refusals?.BeginSearch();
        var move = new MoveCandidate(shard, from, LeaderWithout(shard, from), MoveKind.RemoveReplica);
        var reason = round.Rest(move, cause);
        if (reason == RejectionReason.None)
        {
            // A live voter goes only while all the others answer and none is about to be stopped.
            var isSafe = move.To != PlanState.NoNode && QuorumSafety.MayMove(_state, move)
                && (_state.Traits.State(from) == NodeState.Down || Voters(shard).All(
                    node => node == from || (_state.Traits.IsResponsive(node) && !_state.Nodes[node].InMaintenance)));
            reason = isSafe ? round.Limit(move.To, move.Kind) : RejectionReason.QuorumAtRisk;
        }
        if (reason == RejectionReason.None)
            return new PlannedAction(move) { Cause = cause };
        round.Refusals?.Add(move, reason);
        return null;
    }

    private int LeaderWithout(int shard, int from) => _state.Leader(shard) != from
        ? _state.Leader(shard)
        : Voters(shard).Where(node => node != from && _state.Traits.IsResponsive(node))
            .OrderByDescending(node => (
                _state.Traits.IsUsable(node), -_state.LeaderRank(node), _state.Evenness!.Leaders.Gain(node, 1), node))
            .FirstOrDefault(PlanState.NoNode);

    private IEnumerable<int> Voters(int shard) =>
        _state.Replicas(shard).ToArray().Where(replica => replica.IsVoter).Select(replica => replica.Node).Order();
}
