using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>What is being done about a node that is, or will be, short of something; or why nothing is.</summary>
internal sealed class ReliefPhrase(ClusterReading reading, ControllerRound round)
{
    /// <summary>The measured load needs that long to show that something has left.</summary>
    private const long SettlingMs = 30_000;

    private BalancingPolicy Policy => round.Snapshot.Policy;

    public string Of(int node) => UnderWay(node) ?? Planned(node) ?? Lately(node) ?? WhyNothing(node);

    private string? UnderWay(int node)
    {
        var moves = reading.View.Active.Where(move => move.From == node && Relieves(move.Kind)).ToArray();
        return moves.Length switch
        {
            0 => null,
            1 => $"{Deed(moves[0].Kind, moves[0].Shard)} is moving to {reading.NameOf(moves[0].To)}",
            var count => $"{count} moves off it are in progress",
        };
    }

    private string? Planned(int node)
    {
        var rows = round.Decision.Recommendations
            .Where(row => row.From.Value == node && !row.IsReturn && Relieves(row.Kind)).ToArray();
        if (rows.MinBy(row => row.ExecuteAtMs) is not { } first)
            return null;
        var (what, to) = (Deed(first.Kind, first.Shard.Value), reading.NameOf(first.To.Value));
        var record = RecommendationKeeper.RecordOf(reading.View, first);
        if (!RecommendationKeeper.MayStart(Policy, first, record, round.AtMs))
        {
            return Policy.Execution == ExecutionMode.Advise
                ? $"moving {what} to {to} would help, but the balancer only advises"
                : $"moving {what} to {to} is waiting for "
                    + "approval" + (record is null ? "" : $" (`ctl approve {record.Id}`)");
        }
        var inSeconds = (first.ExecuteAtMs - round.AtMs) / 1000;
        var when = inSeconds > 0 ? $"in {Phrases.Duration(inSeconds)}" : "now";
        var more = rows.Length switch
        {
            1 => "",
            2 => ", and another one follows",
            var count => $", and {count - 1} more follow",
        };
        return $"{what} moves to {to} {when}{more}";
    }

    private string? Lately(int node)
    {
        var last = reading.View.Migrations.LastOrDefault(move => move.Stage == MigrationStage.Done
            && move.From == node && Relieves(move.Kind) && reading.UnixMs - move.EndedMs < SettlingMs);
        return last is null ? null : $"{Deed(last.Kind, last.Shard)} has just moved to {reading.NameOf(last.To)}";
    }

    private string WhyNothing(int node)
    {
        if (Policy.Mode == BalancerMode.Off)
            return "the balancer is off, so nothing will be moved";
        var advice = round.Decision.Advice.FirstOrDefault(advice => advice.Node.Value == node);
        return advice switch
        {
            { Kind: AdviceKind.SpreadShard, Shard: { } shard } =>
                $"no move helps, because shard {shard} causes the load by itself: spread its keys or its reads",
            { Kind: AdviceKind.SpreadClients } =>
                "forwarding for its clients causes the load: spread them over the nodes",
            { Kind: AdviceKind.Throttle } => "no move can finish in time: throttle clients until one does",
            { Kind: AdviceKind.AddCapacity } => "no other node has room: add one",
            _ => "no move is worth its cost yet",
        };
    }

    private static bool Relieves(MoveKind kind) => kind is MoveKind.LeaderTransfer or MoveKind.ReplicaMove;

    private static string Deed(MoveKind kind, int shard) =>
        kind == MoveKind.LeaderTransfer ? $"leadership of shard {shard}" : $"shard {shard}";
}
