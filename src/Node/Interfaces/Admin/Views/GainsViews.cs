using ShardStore.Balancer.Gains;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Overloads;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>What balancing has gained, from the tally that the summary, the events and the metrics show too.</summary>
internal static class GainsViews
{
    /// <param name="reading">The cluster.</param>
    /// <param name="round">The controller's last.</param>
    /// <param name="tally">Null until the recorder has seen a round.</param>
    public static GainsView Of(ClusterReading reading, ControllerRound round, OverloadTally? tally)
    {
        tally ??= OverloadTally.Of(reading.View.Events) ?? new OverloadTally(round.AtMs);
        var totals = tally.Totals ?? new(round.AtMs);
        return new GainsView
        {
            Overloads = tally.ToView(),
            OverCapacity = Of(totals.OverCapacity),
            OverThreshold = Of(totals.OverLimit),
            Moves = new MoveTotalsView
            {
                LeaderTransfers = totals.LeaderTransfers,
                ReplicaMoves = totals.Copies,
                SplitsAndMerges = totals.Reshards,
                Failures = totals.Failures,
                CopiedBytes = totals.CopiedBytes,
                CopySeconds = Math.Round(totals.CopySeconds, 1),
            },
            Events = new EventReadiness(reading, round).All(),
        };
    }

    private static OverloadTimeView Of(OverloadSeconds time)
    {
        var (measured, unmoved) = (Math.Round(time.Measured), Math.Round(time.Unmoved));
        return new OverloadTimeView(measured, unmoved, unmoved - measured);
    }
}
