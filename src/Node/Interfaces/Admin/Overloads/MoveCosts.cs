using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Events;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Interfaces.Admin.Overloads;

/// <summary>Reads the balancer's own moves, splits and merges from the cluster metadata.</summary>
internal static class MoveCosts
{
    /// <summary>Adds those that have ended since the totals were last updated.</summary>
    public static BalancingTotals Add(BalancingTotals totals, MetaView view)
    {
        var moves = MoveRecords.Recorded(view)
            .Where(each => each.Move.EndedMs > totals.UntilMs && each.Move.IsOptional).ToArray();
        var reshards = view.Reshards.Records.Values
            .Where(each => each is { IsOver: true, IsPlanned: true } && each.EndedMs > totals.UntilMs).ToArray();
        var copies = moves.Where(each => each.Move.Kind.CopiesData()).Select(each => each.Record).ToArray();
        return totals with
        {
            UntilMs = moves.Select(each => each.Move.EndedMs).Concat(reshards.Select(each => each.EndedMs))
                .Append(totals.UntilMs).Max(),
            LeaderTransfers = totals.LeaderTransfers
                + moves.Count(each => each.Move is { Succeeded: true, Kind: MoveKind.LeaderTransfer }),
            Copies = totals.Copies + copies.Count(copy => copy.Stage == MigrationStage.Done),
            Reshards = totals.Reshards + reshards.Count(each => each.Stage == ReshardStage.Done),
            Failures = totals.Failures + moves.Count(each => !each.Move.Succeeded)
                + reshards.Count(each => each.Stage == ReshardStage.Failed),
            CopiedBytes = totals.CopiedBytes + reshards.Sum(each => each.Bytes)
                + copies.Sum(copy => copy.Stage == MigrationStage.Done ? copy.Bytes : copy.WireBytes),
            CopySeconds = totals.CopySeconds + (copies.Sum(copy => copy.EndedMs - copy.StartedMs) / 1000.0)
                + (reshards.Sum(each => each.EndedMs - each.StartedMs) / 1000.0),
        };
    }

    /// <summary>The move of a shard that has been split or merged has placed its successors too.</summary>
    public static IEnumerable<FinishedMove> OfPresentShards(MetaView view) => MoveRecords.Recorded(view).SelectMany(
        each => view.Map.Successors(each.Record.Shard), (each, shard) => each.Move with { Shard = new(shard.Id) });
}
