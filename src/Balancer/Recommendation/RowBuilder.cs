namespace ShardStore.Balancer;

/// <summary>Turns a chosen action into the rows that people and the migration runner read, before it counts as done.
/// </summary>
internal static class RowBuilder
{
    /// <summary>One row, or the two of a swap: first the one that relieves the node.</summary>
    public static Recommendation[] Build(Round round, PlannedAction action)
    {
        var row = Away(round, action);
        if (action.Back is not { } back)
            return [row];
        var (cost, returned) = (TransferCosts.Of(round, back), round.State.IdOf(back.Shard));
        return
        [
            row with { SwappedFor = returned },
            row with
            {
                Shard = returned,
                From = row.To,
                To = row.From,
                Kind = back.Kind,
                SwappedFor = row.Shard,
                Cost = cost,
                Impact = ImpactOf(round, back, cost, row.ExecuteAtMs),
                Expected = row.Expected with { WireBytes = cost.WireBytes, Seconds = cost.Seconds },
                Alternatives = [],
            },
        ];
    }

    private static Recommendation Away(Round round, PlannedAction action)
    {
        var (state, move, isForLoad) = (round.State, action.Away, action.Cause is null);
        var preparing = action.IsPreparing ? action.Chain : null;
        var (curves, before, after) = state.Resources
            .Select((curves, at) => (
                curves, Before: round.Outlooks.Of(curves, NodeChange.None(preparing?.Node ?? move.From)),
                After: preparing?.After[at] ?? round.Outlooks.Of(curves, action.AtSource(state))))
            // A swap can add load later, and an idle resource would then seem to gain the most.
            .Where(relief => relief.curves == state.Cpu || relief.Before.ExcessSeconds > 0)
            .MaxBy(relief => relief.Before.ExcessSeconds - relief.After.ExcessSeconds);
        var (cost, slowest) = (TransferCosts.Of(round, move), TransferCosts.Of(round, action.Slower));
        var breachMs = isForLoad ? before.BreachMsAct : null;
        var deadlineMs = breachMs - (long)(1000 * slowest.Seconds);
        var startMs = isForLoad ? StartOf(round, action, deadlineMs) : round.NowMs;
        var row = new Recommendation
        {
            Shard = state.IdOf(move.Shard),
            From = state.Nodes[move.From].Id,
            To = state.Nodes[move.To].Id,
            Kind = move.Kind,
            Cause = action.Cause ?? (breachMs <= round.NowMs ? MoveCause.Overload : MoveCause.ForecastOverload),
            BreachMsP50 = isForLoad ? before.BreachMsP50 : null,
            BreachMsAct = breachMs,
            DeadlineMs = deadlineMs,
            ExecuteAtMs = startMs,
            ExpiresMs = startMs + (long)(round.Policy.Limits.ExpirySeconds * 1000),
            EndsInTime = !(startMs > deadlineMs),
            Urgency = default,
            Cost = cost,
            Impact = ImpactOf(round, move, cost, startMs),
            Gain = new MoveGain(
                before.Probability, after.Probability, before.PeakFraction, after.PeakFraction,
                before.ExcessSeconds - after.ExcessSeconds),
            Expected = Expected(round, action, curves, cost) with { BreachMs = breachMs },
            Alternatives = round.Refusals?.Alternatives(move) ?? [],
            PolicyVersion = round.Policy.Version,
            Strategy = round.Policy.Mode == BalancerMode.Reactive ? "reactive" : "predictive",
            Explanation = (isForLoad
                ? Explanations.ForOverload(round, action, before, after)
                : PlacementExplanations.Of(state, action)) + DistanceExplanations.Of(round, action),
        };
        return row with { Urgency = UrgencyScore.Of(round, row, action.Slower, slowest) };
    }

    /// <summary>A copy waits for the end of quiet hours if it can: an overload is worse than a disturbed night.
    /// </summary>
    private static long StartOf(Round round, PlannedAction action, long? deadlineMs)
    {
        var times = round.State.Grid.Times;
        // Far spans are long: the nearer a start comes, the better it is known.
        var startMs = Math.Min(
            round.NowMs + (long)(1000 * times.End(action.Start)),
            Math.Max(deadlineMs ?? long.MaxValue, round.NowMs + (long)(1000 * times.End(1))));
        var latestMs = deadlineMs ?? (startMs + 86_400_000);
        for (var ms = startMs; action.Slower.Kind == MoveKind.ReplicaMove && ms <= latestMs; ms += 60_000)
        {
            if (!round.Policy.IsQuiet(ms))
                return ms;
        }
        return deadlineMs is null && action.Slower.Kind == MoveKind.ReplicaMove ? latestMs : startMs;
    }

    private static MoveExpectation Expected(Round round, PlannedAction action, ResourceCurves curves, TransferCost cost)
    {
        var (source, target) = (action.AtSource(round.State), action.AtTarget(round.State));
        return new MoveExpectation
        {
            Resource = curves.Resource,
            Threshold = curves.Limit,
            DecidedMs = round.NowMs,
            // A chain is judged by the steps that take load off the node which it relieves.
            HorizonMs = round.NowMs + (action.IsPreparing ? 0 : (long)(round.Policy.Triggers.HorizonMinutes * 60_000)),
            Source = Of(round.Outlooks.Of(curves, NodeChange.None(source.Node)), round.Outlooks.Of(curves, source)),
            Target = Of(round.Outlooks.Of(curves, NodeChange.None(target.Node)), round.Outlooks.Of(curves, target)),
            SourceSharePerOp = -Share(source.Node, source.First),
            TargetSharePerOp = Share(target.Node, target.First),
            Return = action.Back is not { } back ? null : new ReturnExpectation(
                round.State.IdOf(back.Shard), Share(source.Node, source.Second), -Share(target.Node, target.Second)),
            WireBytes = cost.WireBytes,
            Seconds = cost.Seconds,
        };

        double Share(int node, RoleChange change) =>
            round.State.Cpu.Price(node, change).Linear / round.State.Cpu.Capacity(node);
    }

    private static NodeExpectation Of(OverloadOutlook without, OverloadOutlook with) =>
        new(without.PeakFraction, with.PeakFraction, without.Probability, with.Probability);

    public static ClientImpact ImpactOf(Round round, MoveCandidate move, TransferCost cost, long startMs)
    {
        var times = round.State.Grid.Times;
        var median = round.State.Grid.Median(move.Shard);
        var rate = median[times.After(((startMs - round.NowMs) / 1000.0) + (0.5 * cost.Seconds))];
        var mean = median[times.FirstStep..].ToArray().Average();
        return new ClientImpact(rate * cost.Seconds, mean > 0 ? rate / mean : 0);
    }
}
