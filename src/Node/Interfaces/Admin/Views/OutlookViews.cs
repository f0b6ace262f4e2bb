using ShardStore.Balancer;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>One sentence about what lies ahead, from the same outlooks as the forecasts of the nodes.</summary>
internal static class OutlookViews
{
    /// <summary>From this part of its load on, what is said of a node rests on forecasts that only repeat the present.
    /// </summary>
    private const double UntrustedMax = 0.5;

    public static OutlookView Of(ClusterReading reading, ControllerRound round)
    {
        if (OfDisks(reading) is { } full)
            return full;
        var outlooks = round.ShownOutlooks().Where(node => !reading.IsDown(node.Node.Value))
            .Select(node => node.Worst).ToArray();
        var late = outlooks.Where(IsEndangered).OrderBy(node => FromMs(node) ?? 0)
            .ThenByDescending(node => node.CurrentFraction).ToArray();
        if (late.Length > 0)
            return OfShortage(reading, round, [.. late.Where(node => node.Resource == late[0].Resource)]);
        return outlooks.MaxBy(node => (node.Probability, node.CurrentFraction)) is { } nearest
            ? new OutlookView { State = "clear", Sentence = Clear(reading, round.Snapshot.Policy, nearest) }
            : Unknown("no node has reported its load");
    }

    /// <summary>Where no round of the controller can be had.</summary>
    public static OutlookView Without(ClusterReading reading) => OfDisks(reading) ?? Unknown(reading.View switch
    {
        { LeaderNode: 0 } => "there is no controller",
        { IsLeader: true } => $"the controller on {reading.NameOf(reading.SelfNode)} has not completed its first round",
        { LeaderNode: var leader } => $"the controller on {reading.NameOf(leader)} is not responding",
    });

    /// <summary>Measured, so that any node can tell. It comes first, since no other shortage stops writes.</summary>
    private static OutlookView? OfDisks(ClusterReading reading)
    {
        var full = reading.View.Nodes.FirstOrDefault(
            node => !reading.IsDown(node.Number) && reading.Known(node.Number)?.Utilization.IsDiskLow == true);
        return full is null ? null : new OutlookView
        {
            State = "short",
            Node = full.Name,
            Resource = "disk",
            Sentence = $"{full.Name} is short of disk space and rejects writes: free some space, or add a node for its "
                + "shards.",
        };
    }

    private static OutlookView OfShortage(ClusterReading reading, ControllerRound round, OverloadOutlook[] late)
    {
        var (first, node, fromMs) = (late[0], reading.NameOf(late[0].Node.Value), FromMs(late[0]));
        var resource = first.Resource.Words();
        var what = fromMs is { } from
            ? $"{node} will probably be short of {resource} in "
                + $"{Phrases.Duration(Math.Max(1, (from - round.AtMs) / 1000))} ({Chance(first)})"
            : $"{node} is short of {resource} now: it uses {Words.Percent(first.CurrentFraction)} and its limit is "
                + Words.Percent(first.Threshold);
        if (!first.Resource.IsFilled()
            && new EventReadiness(reading, round).CauseOf(first.Node, fromMs ?? round.AtMs) is { } cause)
            what += $" because of the announced {Words.Camel($"{cause.Kind}")} \"{cause.Name}\"";
        var others = late.Length switch
        {
            1 => "",
            2 => $", and so {(FromMs(late[1]) is null ? "is" : "will be")} {reading.NameOf(late[1].Node.Value)}",
            var count => $", and {count - 1} other nodes are also affected",
        };
        return new OutlookView
        {
            State = fromMs is null ? "short" : "expected",
            Node = node,
            Resource = Words.Of(first.Resource),
            FromUnixMs = fromMs,
            Probability = fromMs is null ? null : first.Probability,
            Sentence = $"{what}{others}; {new ReliefPhrase(reading, round).Of(first.Node.Value)}.",
        };
    }

    private static string Clear(ClusterReading reading, BalancingPolicy policy, OverloadOutlook nearest)
    {
        var (node, resource) = (reading.NameOf(nearest.Node.Value), nearest.Resource.Words());
        var none = policy.Mode == BalancerMode.Reactive
            ? $"No node is short of {resource} now: {node} uses the most, {Words.Percent(nearest.CurrentFraction)}"
            : $"No node is expected to be short of {resource}: {node} is closest ({Chance(nearest)})";
        return policy switch
        {
            { Mode: BalancerMode.Off } => $"{none}; the balancer is off.",
            { Mode: BalancerMode.Reactive } => $"{none}; the balancer is reactive and does not use forecasts.",
            { Execution: ExecutionMode.Advise } => $"{none}; the balancer only advises and does not start moves.",
            _ => $"{none}.",
        };
    }

    private static OutlookView Unknown(string reason) => new()
    {
        State = "unknown",
        Sentence = $"No forecast is available yet: {reason}.",
    };

    /// <summary>How sure it is, of the whole time that the forecast covers.</summary>
    private static string Chance(OverloadOutlook node) =>
        $"chance within {Phrases.Duration(node.Median.Length * node.StepSeconds)}: {Words.Chance(node.Probability)}"
        + (node.UntrustedShare > UntrustedMax ? ", based on little history" : "");

    private static bool IsEndangered(OverloadOutlook node) => IsOver(node) || node.BreachMsAct is not null;

    private static bool IsOver(OverloadOutlook node) => node.CurrentFraction > node.Threshold;

    private static long? FromMs(OverloadOutlook node) => IsOver(node) ? null : node.BreachMsP50 ?? node.BreachMsAct;
}
