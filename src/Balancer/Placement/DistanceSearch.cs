namespace ShardStore.Balancer;

/// <summary>
/// Transfers leaderships to the zones that the policy prefers and, among zones of the same rank, to where they save
/// delay and traffic. Three rules keep it from fighting the other searches. It leaves a node well below the load at
/// which relief begins, it waits for the cooldowns of earlier moves, and evening out makes no transfer that it would
/// undo (<see cref="DistanceHarm.WouldStray"/>).
/// </summary>
internal sealed class DistanceSearch(Round round)
{
    /// <summary>The parts of its limits up to which a node is filled for distance, and for the policy's preference.
    /// </summary>
    private const double FillMax = 0.8;
    private const double PreferredFillMax = 0.9;

    /// <summary>After leaders have followed their clients, they all stay for this many horizons, which is a day by
    /// default. Evening them out in the calm between two peaks would only double the moves.</summary>
    private const double HoldingHorizons = 24;

    private readonly PlanState _state = round.State;

    /// <summary>Drops the <see cref="DeliberateMove"/> of each leader whose clients are no longer far from where it
    /// came from, so that it is evened out again. An idle cluster keeps its leaders.</summary>
    public static void ReleaseLeaders(ClusterSnapshot snapshot, PlanLayout layout, DistanceHarm distance, long nowMs)
    {
        var sinceMs = nowMs - (HoldingHorizons * snapshot.Policy.Triggers.HorizonMinutes * 60_000);
        if (snapshot.RecentMoves.Any(move => move.Cause == MoveCause.Distance && move.EndedMs > sinceMs))
            return;
        for (var shard = 0; shard < layout.Shards.Length; shard++)
        {
            var load = layout.Shards[shard];
            foreach (var move in load.DeliberateMoves)
            {
                if (move.Cause == MoveCause.Distance
                    && !(layout.Index.TryFind(move.From, out var origin) && distance.IsFar(shard, origin)))
                {
                    layout.Shards[shard] = load with { DeliberateMoves = load.DeliberateMoves.Remove(move) };
                }
            }
        }
    }

    /// <summary>The shards that gain most come first. The sequence is lazy, and expects an action to count as done
    /// before the next is asked for.</summary>
    public IEnumerable<PlannedAction> LeaderTransfers()
    {
        if (!_state.Zones.HasPreference && _state.Distance is null)
            yield break;
        var offers = Enumerable.Range(0, _state.Shards.Length).SelectMany(Offers)
            .OrderByDescending(offer => (offer.Cause == MoveCause.PreferredZone, offer.Worth))
            .GroupBy(offer => offer.Away.Shard);
        foreach (var shard in offers.TakeWhile(_ => round.MayTransfer(1)))
        {
            round.Refusals?.BeginSearch();
            if (shard.Where(Allows).ToList() is not [_, ..] allowed)
                continue;
            var best = allowed.MaxBy(action => (-_state.LeaderRank(action.Away.To), action.Worth));
            var enough = best.Worth - _state.SavingOf(best.Away).Resolution;
            yield return allowed.MaxBy(action => Merit(action, enough));
        }
    }

    private PlannedAction[] Offers(int shard)
    {
        var (leader, offers) = (_state.Leader(shard), Array.Empty<PlannedAction>());
        if (leader == PlanState.NoNode || round.IsMoving(shard) || !_state.Traits.IsResponsive(leader))
            return offers;
        foreach (var (to, isVoter) in _state.Replicas(shard))
        {
            var move = new MoveCandidate(shard, leader, to, MoveKind.LeaderTransfer);
            if (!isVoter || _state.Traits.Zone(to) == _state.Traits.Zone(leader) || _state.LeavesLeaderZones(move))
                continue;
            var saving = _state.SavingOf(move);
            var cause = _state.LeaderRank(to) < _state.LeaderRank(leader)
                ? MoveCause.PreferredZone
                : MoveCause.Distance;
            if (cause == MoveCause.PreferredZone || saving.IsWorthAMove)
                offers = [.. offers, new PlannedAction(move) { Cause = cause, Worth = saving.Points }];
        }
        return offers;
    }

    /// <summary>Targets that are about equally near share the leaders. A proposal that people have seen comes first.
    /// </summary>
    private (bool, int, double, double, int) Merit(PlannedAction action, double enough)
    {
        var (to, led) = (action.Away.To, 1);
        foreach (var held in _state.ShardsOf(to))
            led += _state.Leader(held) == to ? 1 : 0;
        var saving = Math.Min(action.Worth, enough);
        return (round.IsKept(action, out _), -_state.LeaderRank(to), saving, _state.Cpu.Capacity(to) / led, -to);
    }

    private bool Allows(PlannedAction action)
    {
        var reason = Check(action, action.Cause!.Value);
        if (reason != RejectionReason.None)
            round.Refusals?.Add(action.Away, reason);
        return reason == RejectionReason.None;
    }

    private RejectionReason Check(PlannedAction action, MoveCause cause)
    {
        var move = action.Away;
        var reason = round.Rest(move, cause);
        if (reason == RejectionReason.None)
            reason = new PlacementCheck(round, move, cause).Of(move.To);
        if (reason != RejectionReason.None)
            return reason;
        if (!_state.Traits.IsResponsive(move.To))
            return RejectionReason.TargetNotActive;
        if (round.History.HasJustFailed(move.To))
            return RejectionReason.RetryingLater;
        // The move of an operator stands.
        if (_state.Evenness!.LeadershipMove(move.Shard) is { Cause: null })
            return RejectionReason.WouldReverse;
        if (cause == MoveCause.PreferredZone && !round.Policy.Topology.OverloadOverridesLeaderZones)
            return RejectionReason.None;
        reason = round.History.Wait(move.Shard, _state.Nodes[move.From].Id, _state.Nodes[move.To].Id, cause);
        return reason != RejectionReason.None ? reason
            : HasRoom(action, cause == MoveCause.Distance ? FillMax : PreferredFillMax) ? RejectionReason.None
            : RejectionReason.TargetWouldBreach;
    }

    private bool HasRoom(PlannedAction action, double fill)
    {
        Span<(double Median, double Spread)> loads = stackalloc (double, double)[_state.Grid.Times.Count];
        foreach (var curves in _state.Resources)
        {
            curves.Read(action.AtTarget(_state), loads);
            for (var span = 0; span < loads.Length; span++)
            {
                if (loads[span].Median > Math.Max(fill * curves.Limit, curves.Median(action.Away.To, span)) + 1e-9)
                    return false;
            }
        }
        // An uncertain load can be harmful although its median is low.
        return round.Worth.WorstLossOf(action) <= Math.Max(Evenness.Points, action.Worth);
    }
}
