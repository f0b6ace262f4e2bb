using System.Globalization;
using ShardStore.Balancer;
using ShardStore.Balancer.Gains;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>Whether the present placement can serve each announced event. Within the planner's horizon, the answer
/// comes from the same outlooks as the summary. Beyond it, the present load is multiplied.</summary>
internal sealed class EventReadiness(ClusterReading reading, ControllerRound round)
{
    private const int EndedMax = 20, ComingMax = 100;

    /// <summary>An event that has brought less than this part of its announced change did not occur.</summary>
    private const double OccurredMin = 0.1;

    private const string Ready = "ready", Preparing = "preparing", NotReady = "notReady";

    private BalancingPolicy Policy => round.Snapshot.Policy;

    public IReadOnlyList<AnnouncedEventView> All()
    {
        var hasEnded = AnnouncedLoad.All(reading, Policy).ToLookup(load => load.When.EndMs <= reading.UnixMs);
        return
        [
            .. hasEnded[true].TakeLast(EndedMax).Select(load => ViewOf(load, OfEnded(load))),
            .. hasEnded[false].Take(ComingMax)
                .Select(load => ViewOf(load, IsPlanned(load.When) ? ByOutlooks(load) : ByPresentLoad(load))),
        ];
    }

    /// <summary>The announcement that raises a node's load at a time, or null.</summary>
    public Announcement? CauseOf(NodeId node, long atMs) => AnnouncedLoad.All(reading, Policy)
        .FirstOrDefault(load => load.When.Factor > 1 && load.When.StartMs <= atMs + 1000 && atMs < load.When.EndMs
            && load.Holders(round.Snapshot).Contains(node))?.When;

    private static AnnouncedEventView ViewOf(AnnouncedLoad load, (string State, string Reason) verdict) => new()
    {
        Name = load.When.Name,
        Scope = load.Scope,
        StartUnixMs = load.When.StartMs,
        EndUnixMs = load.When.EndMs,
        Factor = load.When.Factor,
        State = verdict.State,
        Reason = verdict.Reason,
    };

    private (string, string) OfEnded(AnnouncedLoad load)
    {
        if (load.ObservedFactor(reading.Loads) is not { } observed)
            return ("ended", "Its load was not measured for long enough to be compared.");
        var isAbsent = load.When.Factor != 1 && (observed - 1) / (load.When.Factor - 1) < OccurredMin;
        return (isAbsent ? "absent" : "ended",
            string.Create(CultureInfo.InvariantCulture, $"The load was {observed:0.0} times that before it."));
    }

    private bool IsPlanned(Announcement when) => Policy.Mode != BalancerMode.Reactive
        && when.StartMs < round.AtMs + (60_000 * Math.Min(60, Policy.Triggers.HorizonMinutes));

    private (string, string) ByOutlooks(AnnouncedLoad load)
    {
        var holders = load.Holders(round.Snapshot);
        var peaks = round.Decision.Outlooks
            .Where(cpu => holders.Contains(cpu.Node) && !reading.IsDown(cpu.Node.Value))
            .SelectMany(cpu => cpu.Others.Where(other => !other.Resource.IsFilled()).Prepend(cpu))
            .Select(outlook => (Outlook: outlook, Peak: PeakDuring(outlook, load.When)))
            .OrderByDescending(each => each.Peak / each.Outlook.Threshold).ToArray();
        if (peaks is not [var (worst, peak), ..])
            return (Ready, "No running node serves any of this load now.");
        var expected = $"{reading.NameOf(worst.Node.Value)} is expected to need {Words.Percent(peak)} of its "
            + worst.Resource.Words();
        if (peak <= worst.Threshold)
        {
            // Outlooks count the moves in progress as done.
            return round.Snapshot.InFlight.Any(move => move.Cause?.IsForLoad() == true && holders.Contains(move.From))
                ? (Preparing, $"After the moves in progress, {expected}.")
                : (Ready, $"The busiest node is within its threshold: {expected}.");
        }
        var isRelieved = peaks.Where(each => each.Peak > each.Outlook.Threshold).All(each => IsRelieved(each.Outlook));
        return (isRelieved ? Preparing : NotReady,
            $"{expected}; {new ReliefPhrase(reading, round).Of(worst.Node.Value)}.");
    }

    private double PeakDuring(OverloadOutlook outlook, Announcement when)
    {
        if (outlook.BreachMsAct is { } breachMs && breachMs >= when.StartMs - 1000 && breachMs < when.EndMs)
            return outlook.PeakFraction;
        var stepMs = 1000 * outlook.StepSeconds;
        return outlook.Median
            .Where((_, step) => round.AtMs + ((step + 1) * stepMs) > when.StartMs
                && round.AtMs + (step * stepMs) < when.EndMs)
            .Append(when.StartMs <= round.AtMs ? outlook.CurrentFraction : 0).Max();
    }

    private bool IsRelieved(OverloadOutlook outlook) => reading.View.Active.Any(move => move.From == outlook.Node.Value)
        || round.Decision.Recommendations.Any(row => row.From == outlook.Node && MayStart(row));

    private bool MayStart(Recommendation row) =>
        RecommendationKeeper.MayStart(Policy, row, RecommendationKeeper.RecordOf(reading.View, row), round.AtMs);

    private (string, string) ByPresentLoad(AnnouncedLoad load)
    {
        var factor = load.When.StartMs <= round.AtMs ? 1 : load.When.Factor;
        var shares = NodeShares.Scaled(round.Snapshot, shard => 1 + ((factor - 1) * load.PartOf(shard)));
        var (node, peak) = shares.DefaultIfEmpty().MaxBy(each => each.Value);
        var expected = $"Judging by the present load, {reading.NameOf(node.Value)} will need {Words.Percent(peak)} of "
            + "its CPU";
        var threshold = round.Decision.Outlooks.FirstOrDefault()?.Threshold ?? Policy.Triggers.Threshold;
        if (peak <= threshold)
            return (Ready, $"{expected}, and it is the busiest node.");
        var running = round.Snapshot.Nodes.Where(each => shares.ContainsKey(each.Id)).ToArray();
        var mean = running.Sum(each => shares[each.Id] * each.CapacityCores) / running.Sum(each => each.CapacityCores);
        if (mean > threshold)
            return (NotReady, $"{expected}, and the cluster {Words.Percent(mean)}; add nodes.");
        return Policy is { Mode: BalancerMode.Predictive, Execution: not ExecutionMode.Advise }
            ? (Preparing, $"{expected}; other nodes have room, and moves are planned shortly before the start.")
            : (NotReady, $"{expected}, and the policy does not let the balancer prepare for that.");
    }
}
