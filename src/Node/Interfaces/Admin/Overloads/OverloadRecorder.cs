using ShardStore.Balancer.Gains;
using ShardStore.Engine;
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

    /// <summary>The totals when this node became the controller.</summary>
    private BalancingTotals _inherited = new(0);
    private volatile OverloadTally? _tally;

    /// <summary>Null unless this node is the controller. Any thread may read it.</summary>
    public OverloadTally? Tally => _tally;

    /// <summary>Does nothing before the next round, and where another node is the controller.</summary>
    /// <exception cref="TimeoutException">What is over could not be recorded yet; another look will.</exception>
    public async Task LookAsync(CancellationToken stop)
    {
        if (source.LatestRound is not { } round)
        {
            (_ledger, _seen, _tally) = (null, null, null);
            return;
        }
        if (ReferenceEquals(round, _seen))
            return;
        _seen = round;
        var reading = new ClusterReading(source, await source.ViewAsync(stop));
        var (ledger, tally) = Observe(reading.View, round);
        foreach (var ended in ledger.Ended(round.AtMs))
        {
            if (ended.End is { } end)
            {
                tally = tally.With(end);
                await RecordAsync(reading, EventOf(reading.NameOf(ended.Node.Value), ended.AtMs, end), tally, stop);
            }
            ledger.Forget(ended.Node);
        }
        if (IsNearlyForgotten(reading.View))
            await RecordAsync(reading, new EventFields(EventTypes.OverloadTotals), tally, stop);
    }

    private (OverloadLedger, OverloadTally) Observe(MetaView view, ControllerRound round)
    {
        var tally = _tally ?? OverloadTally.Of(view.Events) ?? new OverloadTally(round.AtMs);
        // The first round has started its moves before it is seen here.
        var totals = tally.Totals ?? new BalancingTotals(round.AtMs - 1);
        if (_ledger is null)
            (_ledger, _inherited) = (new OverloadLedger(_stepMs), totals);
        _ledger.Observe(round.Snapshot, round.Decision.Outlooks, MoveCosts.OfPresentShards(view), round.AtMs);
        _tally = tally = tally with
        {
            Totals = MoveCosts.Add(totals, view) with
            {
                OverLimit = _inherited.OverLimit.Plus(_ledger.OverLimit),
                OverCapacity = _inherited.OverCapacity.Plus(_ledger.OverCapacity),
            },
        };
        return (_ledger, tally);
    }

    private async Task RecordAsync(
        ClusterReading reading, EventFields data, OverloadTally tally, CancellationToken stop)
    {
        var totals = Features.BalancingTotals.IsEnabledAt(reading.View.Level) ? tally.Totals : null;
        var result = await source.ProposeAsync(
            RecordEvent.Of(data with { Overloads = tally.Counts with { Totals = totals } }), stop);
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
