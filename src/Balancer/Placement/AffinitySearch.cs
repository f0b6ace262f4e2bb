namespace ShardStore.Balancer;

/// <summary>Gives each of the <see cref="ShardGroups"/> a home node, and transfers its leaderships there, so that each
/// step of a transaction needs one message instead of several. A node is the home of about its fair share of the
/// leaders at most, and evening out makes room with the other shards.</summary>
internal sealed class AffinitySearch(Round round)
{
    private const MoveCause Cause = MoveCause.UsedTogether;

    private readonly PlanState _state = round.State;
    private readonly Evenness _evenness = round.State.Evenness!;
    private readonly Dictionary<int, int> _homes = [];

    /// <summary>Chooses all homes at once. The sequence is lazy, and expects an action to count as done before the next
    /// is asked for.</summary>
    public IEnumerable<PlannedAction> LeaderTransfers()
    {
        var hosted = new int[_state.Nodes.Length];
        foreach (var group in ShardGroups.Of(_state, round.Snapshot.JointUses))
        {
            var (home, members) = group.SelectMany(round.Holders).Distinct()
                .Where(node => _state.Traits.IsUsable(node) && _state.Traits.IsResponsive(node)
                    && group.Length <= Math.Ceiling(_evenness.Leaders.Share(node))
                    && hosted[node] + (group.Length / 2.0) <= _evenness.Leaders.Share(node))
                .Select(node => (Node: node, Members: Gather(group, node)))
                .OrderByDescending(each => (each.Members.Count, group.Count(shard => _state.Leader(shard) == each.Node),
                    -hosted[each.Node], -each.Node))
                .FirstOrDefault();
            if (members is not { Count: > 1 })
                continue;
            hosted[home] += members.Count;
            members.ForEach(shard => _homes[shard] = home);
        }
        return _homes.OrderBy(each => each.Key).Select(each => Transfer(each.Key, each.Value)).Where(MayStart);
    }

    /// <summary>Whether a move would take a leadership away from its home.</summary>
    public bool WouldSeparate(MoveCandidate move) =>
        _homes.TryGetValue(move.Shard, out var home) && home == move.From && _state.Leader(move.Shard) == home;

    /// <summary>The members that the node leads or can take. What only delays a transfer must not change the home.
    /// </summary>
    private List<int> Gather(int[] group, int node)
    {
        var (members, cpu) = (new List<int>(), _state.Cpu);
        var room = (cpu.Limit - cpu.Peak(node)) * cpu.Capacity(node);
        foreach (var shard in group)
        {
            var added = cpu.Amount(shard, ReplicaRole.Leader, 0) - cpu.Amount(shard, ReplicaRole.Follower, 0);
            var isThere = _state.Leader(shard) == node;
            if (!isThere && (added > room || !IsHarmless(Transfer(shard, node))))
                continue;
            room -= isThere ? 0 : added;
            members.Add(shard);
        }
        return members;
    }

    private PlannedAction Transfer(int shard, int to) =>
        new(new MoveCandidate(shard, _state.Leader(shard), to, MoveKind.LeaderTransfer)) { Cause = Cause };

    private bool IsHarmless(PlannedAction action) => action.Away is { From: not PlanState.NoNode } move
        && _state.Traits.IsResponsive(move.From) && !_evenness.WouldUndo(move)
        && round.Rest(move, Cause) is not (RejectionReason.ShardPinned or RejectionReason.Vetoed)
        && new PlacementCheck(round, move, Cause).CheckSafety(move.To) == RejectionReason.None
        && round.Worth.WorstLossOf(action) <= Evenness.Points;

    private bool MayStart(PlannedAction action)
    {
        round.Refusals?.BeginSearch();
        return action.Away.From != action.Away.To && round.Rest(action.Away, Cause) == RejectionReason.None
            && !round.History.HasJustFailed(action.Away.To) && IsHarmless(action);
    }
}
