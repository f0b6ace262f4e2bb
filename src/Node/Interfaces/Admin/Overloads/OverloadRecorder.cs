using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin.Overloads;

/// <summary>On the controller, compares what its rounds forecast with what came, and puts each overload on the
/// cluster's record once it is over.</summary>
internal sealed class OverloadRecorder(IAdminSource source)
{
    /// <summary>That many events before it would be forgotten, the tally is put on record again.</summary>
    private const int EventsToSpare = 50;

    private readonly long _stepMs = NodePast.StepSeconds(source.Loads) * 1000L;
    private ControllerRound? _seen;
    private OverloadLedger? _ledger;
    private OverloadTally _tally = new(0);
    private long _lookedUntilMs;

    /// <summary>Does nothing before the next round, and where another node is the controller.</summary>
    /// <exception cref="TimeoutException">What is over could not be recorded yet; another look will.</exception>
    public async Task LookAsync(CancellationToken stop)
    {
        if (source.LatestRound is not { } round)
        {
            (_ledger, _seen) = (null, null);
            return;
        }
        if (ReferenceEquals(round, _seen))
            return;
        _seen = round;
        var reading = new ClusterReading(source, await source.ViewAsync(stop));
        var ledger = _ledger ??= Begin(reading, round);
        var untilMs = ((round.AtMs / _stepMs) - 1) * _stepMs;
        foreach (var outlook in round.Decision.Outlooks)
            ledger.Note(SightOf(outlook, untilMs), round.AtMs);
        _lookedUntilMs = Math.Max(_lookedUntilMs, untilMs);
        foreach (var ended in ledger.Ended(reading.View, round.AtMs))
        {
            if (ended.End is { } end)
                await RecordAsync(EventOf(reading.NameOf(ended.Node), ended.AtMs, end), _tally.With(end), stop);
            ledger.Forget(ended.Node);
        }
        if (IsNearlyForgotten(reading.View))
            await RecordAsync(new EventFields(EventTypes.OverloadTotals), _tally, stop);
    }

    private OverloadLedger Begin(ClusterReading reading, ControllerRound round)
    {
        var ledger = new OverloadLedger(_stepMs);
        foreach (var outlook in round.Decision.Outlooks.Where(outlook => outlook.CurrentFraction > outlook.Threshold))
            ledger.Ignore(outlook.Node.Value, round.AtMs);
        _tally = OverloadTally.Of(reading.View.Events) ?? new OverloadTally(round.AtMs);
        _lookedUntilMs = ((round.AtMs / _stepMs) + 1) * _stepMs;
        return ledger;
    }

    /// <param name="outlook">What the round says of the node.</param>
    /// <param name="untilMs">The steps before it are measured.</param>
    private NodeSight SightOf(OverloadOutlook outlook, long untilMs)
    {
        // One that is here already is no forecast.
        var due = outlook.CurrentFraction > outlook.Threshold || outlook.BreachMsAct is null
            ? null : outlook.BreachMsP50 ?? outlook.BreachMsAct;
        var cpu = NodePast.Cpu(source.Loads, outlook.Node.Value, _lookedUntilMs);
        long? first = null;
        long last = 0;
        for (var i = 0; i < cpu.Values.Length; i++)
        {
            var startMs = cpu.StartUnixMs + (i * _stepMs);
            if (startMs < _lookedUntilMs || startMs >= untilMs || !(cpu.Values[i] > outlook.Threshold))
                continue;
            first ??= startMs;
            last = startMs + _stepMs;
        }
        return new NodeSight(outlook.Node.Value, due, first, last);
    }

    private async Task RecordAsync(EventFields data, OverloadTally tally, CancellationToken stop)
    {
        var result = await source.ProposeAsync(RecordEvent.Of(data with { Overloads = tally.Counts }), stop);
        if (!result.Ok)
            throw new TimeoutException(result.Error);
        _tally = tally;
    }

    private static bool IsNearlyForgotten(MetaView view)
    {
        var place = view.Events.Length - 1;
        while (place >= 0 && view.Events[place].Kind != EventKinds.Overload)
            place--;
        return place >= 0 && place + MetaState.EventsKept - view.Events.Length < EventsToSpare;
    }

    private static EventFields EventOf(string node, long atMs, OverloadEnd end) => new(end switch
    {
        OverloadEnd.Avoided => EventTypes.OverloadAvoided,
        OverloadEnd.Foreseen => EventTypes.OverloadAsForecast,
        OverloadEnd.Missed => EventTypes.OverloadMissed,
        _ => EventTypes.OverloadFalseAlarm,
    })
    { Node = node, AtMs = atMs };
}
