namespace ShardStore.Balancer;

/// <summary>
/// Transfers leaderships to where they save messages. A shard's leader belongs on its <see cref="EntryNode"/>, which
/// then need not forward. Of the other shards, each of the <see cref="ShardGroups"/> gets a home node, so that a step
/// of a transaction needs one message instead of several. A node is the home of about its fair share of the leaders at
/// most, and evening out makes room with the other shards. Both goals give way to <see cref="DistanceSearch"/>.
/// </summary>
internal sealed class AffinitySearch(Round round)
{
    /// <summary>
    /// An entry node is filled only to this part of its threshold, so that relieving it is not undone.
    /// </summary>
    private const double EntryFillMax = 0.8;

    private readonly PlanState _state = round.State;
    private readonly Evenness _evenness = round.State.Evenness!;
    private readonly Dictionary<int, int> _homes = [];

    /// <summary>Chooses all homes at once. The sequence is lazy, and expects an action to count as done before the next
    /// is asked for.</summary>
    public IEnumerable<PlannedAction> LeaderTransfers()
    {
        var hosted = new int[_state.Nodes.Length];
        var groups = ShardGroups.Of(_state, round.Snapshot.JointUses)
            .Select(group => Array.FindAll(group, shard => EntryOf(shard) == PlanState.NoNode));
        foreach (var group in groups)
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
        return ToEntryNodes().Concat(_homes.OrderBy(each => each.Key).Select(each => Transfer(each.Key, each.Value)))
            .Where(MayStart);
    }

    /// <summary>Whether a move would take a leadership away from its home or its entry node.</summary>
    public bool WouldSeparate(MoveCandidate move) => _state.Leader(move.Shard) == move.From
        && (_homes.TryGetValue(move.Shard, out var home)
            ? home == move.From
            : move.Kind == MoveKind.LeaderTransfer && EntryOf(move.Shard) == move.From);

    private int EntryOf(int shard) =>
        _state.Shards[shard].Entry is { Attracts: true } entry && _state.TryNode(entry.Node, out var node)
        && _state.Holds(node, shard) && _state.Traits.IsUsable(node) && _state.Traits.IsResponsive(node)
            ? node
            : PlanState.NoNode;

    /// <summary>The busiest shards come first. One that was moved for its load waits for its cooldown.</summary>
    private IEnumerable<PlannedAction> ToEntryNodes() =>
        from shard in Enumerable.Range(0, _state.Shards.Length)
        let node = EntryOf(shard)
        where node != PlanState.NoNode
        let load = _state.Shards[shard]
        orderby load.Entry.PerSecond descending
        where (AddedCores(shard) <= RoomOf(node, EntryFillMax) || IsFreeToLead(node, shard))
            && !round.History.IsCoolingDown(shard) && !round.History.WouldReverse(shard, load.Leader, load.Entry.Node)
        select Transfer(shard, node) with { Cause = MoveCause.NearClients };

    /// <summary>If forwarding costs the node as much as leading would, even a saturated node loses nothing, and the
    /// present leader saves all its work.</summary>
    private bool IsFreeToLead(int node, int shard) => _state.Cpu.AddedByLeading(node, shard) <= 0;

    /// <summary>The cores that are left at the node's forecast peak, up to a part of its threshold.</summary>
    private double RoomOf(int node, double fill) =>
        ((fill * _state.Cpu.Limit) - _state.Cpu.Peak(node)) * _state.Cpu.Capacity(node);

    private double AddedCores(int shard) =>
        _state.Cpu.Amount(shard, ReplicaRole.Leader, 0) - _state.Cpu.Amount(shard, ReplicaRole.Follower, 0);

    /// <summary>The members that the node leads or can take. What only delays a transfer must not change the home.
    /// </summary>
    private List<int> Gather(int[] group, int node)
    {
        var (members, room) = (new List<int>(), RoomOf(node, fill: 1));
        foreach (var shard in group)
        {
            var added = AddedCores(shard);
            var isThere = _state.Leader(shard) == node;
            if (!isThere && (added > room || !IsHarmless(Transfer(shard, node))))
                continue;
            room -= isThere ? 0 : added;
            members.Add(shard);
        }
        return members;
    }

    private PlannedAction Transfer(int shard, int to) =>
        new(new(shard, _state.Leader(shard), to, MoveKind.LeaderTransfer)) { Cause = MoveCause.UsedTogether };

    private bool IsHarmless(PlannedAction action) =>
        action is { Away: { From: not PlanState.NoNode } move, Cause: { } cause }
        && _state.Traits.IsResponsive(move.From) && MayOverride(_evenness.LeadershipMove(move.Shard), cause)
        && round.Rest(move, cause) is not (RejectionReason.ShardPinned or RejectionReason.Vetoed)
        && new PlacementCheck(round, move, cause).CheckSafety(move.To) == RejectionReason.None
        && round.Worth.WorstLossOf(action) <= Evenness.Points;

    /// <summary>Leaders return to their clients after an overload, but an operator's move stands.</summary>
    private static bool MayOverride(DeliberateMove? earlier, MoveCause cause) =>
        earlier is null or { Cause: MoveCause.Distance }
        || (cause == MoveCause.NearClients && earlier.Value.Cause is not null);

    private bool MayStart(PlannedAction action)
    {
        round.Refusals?.BeginSearch();
        return action.Away.From != action.Away.To
            && round.Rest(action.Away, action.Cause!.Value) == RejectionReason.None
            && !round.History.HasJustFailed(action.Away.To) && IsHarmless(action);
    }
}
