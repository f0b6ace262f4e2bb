namespace ShardStore.Balancer;

/// <summary>Looks at the actions of one kind that take load off a node, for the one that is worth most.</summary>
/// <param name="round">Whose hard rules hold.</param>
/// <param name="source">The node.</param>
/// <param name="starts">First and last span at whose end an action may start.</param>
internal sealed class ActionSearch(Round round, int source, (int First, int Last) starts)
{
    /// <summary>Of the nodes that may take a replica, so many of the emptiest are tried.</summary>
    private const int TargetsMax = 8;

    /// <summary>The same with those that may not: zones leave a third of the nodes, or fewer.</summary>
    private const int TargetsSeenMax = 2048;

    /// <summary>Leaderships that are offered in a swap, those that relieve most. With more, single ones are small.
    /// </summary>
    private const int SwappedMax = 8;

    /// <summary>What was proposed before stays unless another action is worth so many times as much: a list that
    /// changes with every sample cannot be approved.</summary>
    private const double KeptFactor = 4.0 / 3;

    private readonly PlanState _state = round.State;
    private PlannedAction? _best;
    private double _rank;

    /// <summary>Null where nothing is worth its cost.</summary>
    public PlannedAction? Find(MoveKind kind, bool maySwap)
    {
        var offers = Offers(kind);
        foreach (var offer in offers)
        {
            if (offer.Worth <= 0)
                round.Refusals?.Add(offer.Away, RejectionReason.NoGain);
            else if (offer.Worth <= _rank && !round.HasKept(offer.Away.Shard))
                round.Refusals?.Add(offer.Away, RejectionReason.LessUseful);
            else
                TryTargets(offer.Away);
        }
        var isCopy = kind == MoveKind.ReplicaMove;
        if (!maySwap || !round.MayTransfer(isCopy ? 1 : 2) || (isCopy && _best is not null))
            return _best;
        foreach (var offer in (isCopy ? Offers(MoveKind.LeaderTransfer) : offers).Take(SwappedMax))
        {
            if (offer.Worth - round.Worth.TransferRent > _rank || round.HasKept(offer.Away.Shard))
                TrySwaps(offer.Away, kind);
        }
        return _best;
    }

    /// <summary>What may leave, its target still open; what would relieve most comes first.</summary>
    private List<PlannedAction> Offers(MoveKind kind)
    {
        var offers = new List<PlannedAction>();
        foreach (var shard in _state.ShardsOf(source))
        {
            var away = new MoveCandidate(shard, source, PlanState.NoNode, kind);
            if ((kind == MoveKind.ReplicaMove || _state.Leader(shard) == source) && Allows(away, round.Rest(away)))
                offers.Add(round.Worth.Of(new PlannedAction(away), starts));
        }
        offers.Sort((a, b) => (b.Worth, a.Away.Shard).CompareTo((a.Worth, b.Away.Shard)));
        return offers;
    }

    /// <summary>The move to each node that may take it, emptiest first.</summary>
    private IEnumerable<MoveCandidate> Targets(MoveCandidate away)
    {
        var check = new PlacementCheck(round, away);
        var isCopy = away.Kind == MoveKind.ReplicaMove;
        var targets = isCopy ? round.Emptiest : round.Holders(away.Shard);
        for (int i = 0, tried = 0; i < targets.Length && i < TargetsSeenMax && tried < TargetsMax; i++)
        {
            var move = away with { To = targets[i] };
            // A holder is no target for a replica: not worth a reason.
            if (move.To != source && !(isCopy && _state.Holds(move.To, move.Shard)) && Allows(move, check.Of(move.To)))
            {
                tried++;
                yield return move;
            }
        }
    }

    private void TryTargets(MoveCandidate away)
    {
        round.Pause?.Invoke();
        foreach (var move in Targets(away))
        {
            var reason = Try(new PlannedAction(move));
            round.Refusals?.Add(move, reason);
        }
    }

    private void TrySwaps(MoveCandidate offer, MoveKind backKind)
    {
        foreach (var away in Targets(offer))
        {
            round.Pause?.Invoke();
            foreach (var shard in _state.ShardsOf(away.To))
            {
                var back = new MoveCandidate(shard, away.To, source, backKind);
                if (_state.Leader(shard) == away.To && round.Rest(back) == RejectionReason.None
                    && new PlacementCheck(round, back).Of(source) == RejectionReason.None)
                {
                    Try(new PlannedAction(away, back));
                }
            }
        }
    }

    /// <returns>What speaks against it, should another be taken.</returns>
    private RejectionReason Try(PlannedAction action)
    {
        var isDue = starts.Last > 0 || round.Worth.IsDue(action);
        // What is not due is only weighed to tell why.
        if (isDue || (round.Refusals is not null && action.Back is null))
            action = round.Worth.Of(action, starts);
        if (action.Worth <= 0)
            return RejectionReason.TargetWouldBreach;
        if (!isDue)
            return RejectionReason.NotLikelyYet;
        var rank = !round.IsKept(action, out var isApproved) ? action.Worth
            : isApproved ? double.PositiveInfinity
            : KeptFactor * action.Worth;
        if (rank <= _rank)
            return RejectionReason.LessUseful;
        if (Drowns(action))
            return RejectionReason.TargetWouldBreach;
        if (!VisibleGain.IsShownBy(round, action))
            return RejectionReason.NoGain;
        (_best, _rank) = (action, rank);
        return RejectionReason.LessUseful;
    }

    /// <summary>Points could be saved by heaping all overload on one node. Its clients would not agree: when an action
    /// takes effect, it has filled no node beyond both a limit and what the other one had.</summary>
    private bool Drowns(PlannedAction action)
    {
        var times = _state.Grid.Times;
        var span = times.After(times.End(action.Start) + TransferCosts.Of(round, action.Slower).Seconds);
        Span<(double Median, double Spread)> loads = stackalloc (double, double)[span + 1];
        foreach (var curves in _state.Resources)
        {
            var (from, to) = (curves.Median(source, span), curves.Median(action.Away.To, span));
            var targetMax = curves == _state.Cpu ? Math.Min(from, round.TargetCpuMax) : from;
            curves.Read(action.AtSource(_state), loads);
            var left = loads[span].Median;
            curves.Read(action.AtTarget(_state), loads);
            if (left > Math.Max(curves.Limit, from) + 1e-9
                || loads[span].Median > Math.Max(curves.Limit, Math.Max(targetMax, to)) + 1e-9
                || (action.Start == 0 && round.AwaitsRoom(curves, action, source)))
            {
                return true;
            }
        }
        return false;
    }

    private bool Allows(MoveCandidate move, RejectionReason reason)
    {
        if (reason != RejectionReason.None)
            round.Refusals?.Add(move, reason);
        return reason == RejectionReason.None;
    }
}
