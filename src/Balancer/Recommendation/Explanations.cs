using System.Globalization;

namespace ShardStore.Balancer;

/// <summary>The sentences of a decision. Numbers are written for people: whole percent, whole minutes.</summary>
internal static class Explanations
{
    private const int DecimalsMax = 3;

    public static string ForOverload(Round round, PlannedAction action, OverloadOutlook before, OverloadOutlook after)
    {
        var limit = $"its {before.Resource.Words()} limit of {Percent(before.Threshold)}";
        var chance = $"probability {Percent(before.Probability)}";
        var state = before.BreachMsAct switch
        {
            null => $"may exceed {limit} ({chance})",
            var ms when ms <= round.NowMs => $"is over {limit}",
            { } ms => $"is expected to exceed {limit} within {Minutes(ms - round.NowMs)} ({chance})",
        };
        // One of many small shards changes the peak by less than a whole percent.
        var decimals = Enumerable.Range(0, DecimalsMax + 1).FirstOrDefault(
            digits => Percent(after.PeakFraction, digits) != Percent(before.PeakFraction, digits), -1);
        var effect = decimals >= 0 && after.PeakFraction < before.PeakFraction
            ? $"lowers its expected peak from {Percent(before.PeakFraction, decimals)} to "
                + Percent(after.PeakFraction, decimals)
            : $"lowers its load before its expected peak of {Percent(after.PeakFraction)}";
        var relieved = action.Chain?.Node ?? action.Away.From;
        var purpose = !action.IsPreparing ? "" : $"{Purpose(round.State, action)}. This chain of "
            + $"{action.Chain!.Moves.Length} moves relieves {round.State.NameOf(relieved)}, and ";
        return $"{round.State.NameOf(before.Node)} {state}. {Deed(round.State, action)} {purpose}{effect}."
            + Affected(round.State, relieved);
    }

    public static string NothingToDo(Round round, IReadOnlyCollection<OverloadOutlook> outlooks)
    {
        var highest = outlooks.MaxBy(outlook => outlook.PeakFraction);
        if (highest is null)
            return "The cluster has no nodes.";
        var horizon = Minutes((long)(1000 * ForecastReach.Seconds(round.State.Shards, round.Policy)));
        return $"No node needs to shed load. The highest expected peak within {horizon} is "
            + $"{Percent(highest.PeakFraction)} on {round.State.NameOf(highest.Node)}, and the threshold is "
            + $"{Percent(highest.Threshold)}.";
    }

    public static string AllDropped(Round round, NodeId node)
    {
        var common = round.Refusals!.Counts().OrderByDescending(count => count.Count).Take(3)
            .Select(count => $"{count.Reason} ({count.Count})");
        return $"{round.State.NameOf(node)} should shed load, but every move was rejected: "
            + $"{string.Join(", ", common)}.";
    }

    public static string ForAdvice(AdviceKind kind, string node, Resource resource, ShardId? shard, double excessOps)
    {
        var excess = excessOps.ToString("F0", CultureInfo.InvariantCulture);
        return kind switch
        {
            AdviceKind.Throttle when excessOps <= 0 =>
                $"No move can finish before {node} runs short of {resource.Words()}.",
            _ when excessOps <= 0 => $"No move can relieve {node}. Give it more {resource.Words()}.",
            AdviceKind.SpreadShard => $"Shard {shard} alone overloads {node} and would overload any other node. Spread "
                + $"its keys or its reads, or reduce its load by {excess} ops/s.",
            AdviceKind.Throttle => $"No move can finish before {node} is overloaded. Reduce its load by {excess} ops/s "
                + "until one does.",
            _ => $"No other node has room for the load that {node} must shed. Add capacity for {excess} ops/s.",
        };
    }

    public static string Duration(double seconds) => Minutes((long)(1000 * seconds));

    private static string Affected(PlanState state, int node)
    {
        ShardLoad[] led =
        [
            .. state.ShardsOf(node).ToArray().Where(shard => state.Leader(shard) == node).Order()
                .Select(shard => state.Shards[shard]),
        ];
        var tenants = TenantMix.LargestOf(led);
        return tenants.IsEmpty ? "" : $" The overload affects {TenantMix.Describe(tenants)}.";
    }

    private static string Purpose(PlanState state, PlannedAction step) => step.Chain!.PreparedBy(step.Away) switch
    {
        null => $"takes load off {state.NameOf(step.Away.From)}",
        { } later when later.Shard == step.Away.Shard => "lets that node take over the shard's leadership",
        { } later => $"makes room on {state.NameOf(later.To)} for shard {state.IdOf(later.Shard)}",
    };

    private static string Deed(PlanState state, PlannedAction action)
    {
        var (shard, to) = (state.IdOf(action.Away.Shard), state.NameOf(action.Away.To));
        var deed = action.Away.Kind == MoveKind.LeaderTransfer
            ? $"Transferring the leadership of shard {shard} to {to}"
            : $"Moving shard {shard} to {to}";
        return action.Back is not { } back ? deed
            : back.Kind == MoveKind.LeaderTransfer
                ? $"{deed}, in exchange for that of the less busy shard {state.IdOf(back.Shard)},"
                : $"{deed}, in exchange for a replica of the less busy shard {state.IdOf(back.Shard)},";
    }

    public static string Percent(double fraction, int decimals = 0) =>
        (fraction * 100).ToString($"F{decimals}", CultureInfo.InvariantCulture) + " %";

    private static string Minutes(long ms) => ms < 120_000 ? $"{ms / 1000} s" : $"{ms / 60_000} min";
}
