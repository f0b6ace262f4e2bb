namespace ShardStore.Balancer;

/// <summary>Chooses the target of a move that has to be made anyway, by the remaining terms of the objective in their
/// order: the least crowded zone for a replica and the most preferred one for a leader, the least harm from load and
/// distance, and evenness. Getting all three right at once saves a second move that would correct the first.</summary>
internal sealed class TargetSearch(Round round)
{
    /// <summary>Load is weighed for this many of the least loaded nodes, and as many of those that hold least.
    /// </summary>
    private const int WeighedMax = 8;

    private readonly PlanState _state = round.State;

    /// <summary>Where several nodes are lost at once, the survivors may not be able to carry everything.</summary>
    private readonly bool _isMassFailure = Enumerable.Range(0, round.State.Nodes.Length)
        .Count(node => round.State.Traits.State(node) == NodeState.Down && round.State.ShardsOf(node).Length > 0) > 1;

    /// <summary>How many targets it has considered so far.</summary>
    public int Seen { get; private set; }

    /// <summary>Null if no node may receive it now.</summary>
    public PlannedAction? Find(MoveCandidate away, MoveCause cause)
    {
        var actions = Allowed(away, cause)
            .ConvertAll(to => new PlannedAction(away with { To = to }) { Cause = cause });
        if (actions.Count == 0)
            return null;
        // A proposal that people have seen stays as it is, so that it can be approved.
        if (round.HasKept(away.Shard) && actions.FindIndex(action => round.IsKept(action, out _)) is >= 0 and var kept)
            return actions[kept];
        var evenest = actions.OrderByDescending(EvennessGain).Take(WeighedMax).ToList();
        var best = EvennessGain(evenest[0]);
        return evenest.Union(actions.Take(WeighedMax)).MaxBy(action => round.Worth.GainOf(action.AtTarget(_state))
            + round.Worth.DistanceGainOf(action.Away) + (Evenness.Points * Math.Max(-1, EvennessGain(action) - best)));
    }

    /// <summary>The nodes of the best zones that may receive it now, least loaded first. If they are only busy with
    /// other moves, the shard waits for them.</summary>
    private List<int> Allowed(MoveCandidate away, MoveCause cause)
    {
        var check = new PlacementCheck(round, away, cause);
        var isCopy = away.Kind.CopiesData();
        var leaving = away.Kind == MoveKind.ReplicaMove ? away.From : PlanState.NoNode;
        // A move that only spreads the shard must reach a zone that is less crowded than the one it leaves.
        var least = cause == MoveCause.ZoneSpread
            ? _state.Rules.CrowdingOf(away.Shard, _state.Traits.Zone(away.From), leaving).Rank - 1
            : int.MaxValue;
        var allowed = new List<int>();
        foreach (var to in isCopy ? round.Emptiest : round.Holders(away.Shard))
        {
            Seen++;
            if (to == away.From || (isCopy && _state.Holds(to, away.Shard)))
                continue;
            var move = away with { To = to };
            var crowd = isCopy
                ? _state.Rules.CrowdingOf(away.Shard, _state.Traits.Zone(to), leaving).Rank
                : _state.LeaderRank(to);
            if (!Allows(move, check.CheckSafety(to)) || crowd > least || !Allows(move, CheckLoad(move, cause)))
                continue;
            if (crowd < least)
                allowed.Clear();
            least = crowd;
            if (Allows(move, _state.Traits.IsResponsive(to) ? check.CheckTiming(to) : RejectionReason.TargetNotActive))
                allowed.Add(to);
        }
        return allowed;
    }

    /// <summary>The replicas of one lost node are rebuilt whatever the load. Those of several are rebuilt only as far
    /// as the remaining nodes stay within their limits: overloading them would turn an outage into a larger one.
    /// </summary>
    private RejectionReason CheckLoad(MoveCandidate move, MoveCause cause)
    {
        if (!_isMassFailure || cause != MoveCause.Repair)
            return RejectionReason.None;
        Span<(double Median, double Spread)> loads = stackalloc (double, double)[_state.Grid.Times.Count];
        foreach (var curves in _state.Resources)
        {
            curves.Read(new PlannedAction(move).AtTarget(_state), loads);
            for (var span = 0; span < loads.Length; span++)
            {
                if (loads[span].Median > Math.Max(curves.Limit, curves.Median(move.To, span)) + 1e-9)
                    return curves.IsFilled ? RejectionReason.TargetDiskFull : RejectionReason.TargetWouldBreach;
            }
        }
        return RejectionReason.None;
    }

    private double EvennessGain(PlannedAction action) => _state.Evenness is not { } evenness ? 0
        : action.Away.Kind == MoveKind.LeaderTransfer ? evenness.Leaders.Gain(action.Away.To, 1)
        : evenness.ReplicaGain(action.Away.To, 1, evenness.BytesOf(action.Away.Shard));

    private bool Allows(MoveCandidate move, RejectionReason reason)
    {
        if (reason != RejectionReason.None)
            round.Refusals?.Add(move, reason);
        return reason == RejectionReason.None;
    }
}
