using System.Globalization;
using System.Text.RegularExpressions;
using ShardStore.Balancer.Gains;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin.Overloads;

/// <summary>How many overloads ended in which way. Every overload event carries the totals, so that any node can report
/// them and the next controller can continue counting.</summary>
internal sealed partial record OverloadTally(long SinceMs)
{
    public int Avoided { get; init; }
    public int Foreseen { get; init; }
    public int Missed { get; init; }
    public int InVain { get; init; }

    /// <summary>Null if the last event is from before the upgrade was finalized.</summary>
    public BalancingTotals? Totals { get; init; }

    public OverloadCounts Counts => new(SinceMs, Avoided, Foreseen, Missed, InVain);

    /// <summary>Null if no overload has been recorded.</summary>
    public static OverloadTally? Of(IEnumerable<EventRecord> events) =>
        events.LastOrDefault(record => record.Kind == EventKinds.Overload) is { } last
        && (last.Data?.Overloads ?? CountsIn(last.Text)) is { } counts
            ? new OverloadTally(counts.SinceMs)
            {
                Avoided = counts.Avoided,
                Foreseen = counts.Foreseen,
                Missed = counts.Missed,
                InVain = counts.InVain,
                Totals = counts.Totals,
            }
            : null;

    public OverloadTally With(OverloadEnd end) => end switch
    {
        OverloadEnd.Avoided => this with { Avoided = Avoided + 1 },
        OverloadEnd.Foreseen => this with { Foreseen = Foreseen + 1 },
        OverloadEnd.Missed => this with { Missed = Missed + 1 },
        _ => this with { InVain = InVain + 1 },
    };

    public OverloadTallyView ToView() => new()
    {
        SinceUnixMs = SinceMs,
        Avoided = Avoided,
        Foreseen = Foreseen,
        Missed = Missed,
        InVain = InVain,
        Sentence = $"{EventText.Totals(Counts)}.",
    };

    /// <summary>Releases before 1.2.0 stored the totals only in the sentence of the event.</summary>
    private static OverloadCounts? CountsIn(string text)
    {
        if (StoredTotals().Match(text) is not { Success: true, Groups: var fields }
            || !DateTimeOffset.TryParse(fields[1].Value, CultureInfo.InvariantCulture, out var since))
            return null;
        return new OverloadCounts(since.ToUnixTimeMilliseconds(), Count(2), Count(3), Count(4), Count(5));

        int Count(int field) => int.Parse(fields[field].Value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"; since (\S+ \S+): ([0-9]{1,9}) avoided, ([0-9]{1,9})\D+([0-9]{1,9})\D+([0-9]{1,9})\D+$")]
    private static partial Regex StoredTotals();
}
