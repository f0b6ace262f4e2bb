using System.Globalization;

namespace ShardStore.Balancer;

/// <summary>The reasons for moves that are not made for load, from the placement before the move.</summary>
internal static class PlacementExplanations
{
    public static string Of(PlanState state, PlannedAction action)
    {
        var move = action.Away;
        var (from, to, shard) = (state.NameOf(move.From), state.NameOf(move.To), state.IdOf(move.Shard));
        var (voters, evenness) = (state.Rules.Voters(move.Shard), state.Evenness);
        var reason = action.Cause switch
        {
            MoveCause.Drain => $"{from} is being drained.",
            MoveCause.Maintenance => $"{from} is in maintenance.",
            MoveCause.SlowDisk => $"{from} has a slow disk, which delays the writes of the shards that it leads.",
            MoveCause.Repair =>
                $"{from} has been silent for {Explanations.Duration(state.Nodes[move.From].SilentSeconds)}, and shard "
                + $"{shard} has {voters.Live} of {voters.Wanted} live replicas.",
            MoveCause.ReplicaCount => $"Shard {shard} has {Replicas(voters.All)} and should have {voters.Wanted}.",
            MoveCause.ZoneSpread =>
                $"Shard {shard} has {Replicas(state.Rules.InZone(move.Shard, state.Traits.Zone(move.From)))} in "
                + $"{Zone(move.From)} and {state.Rules.InZone(move.Shard, state.Traits.Zone(move.To))} in "
                + $"{Zone(move.To)}.",
            MoveCause.NearClients =>
                $"Most requests for shard {shard} arrive at the standalone port of {to}, which has room to lead it.",
            MoveCause.UsedTogether =>
                $"Transactions often use shard {shard} together with other shards, and {to} has room to lead them.",
            MoveCause.EvenLeaders => Uneven("Leaders", evenness!.Leaders, Count),
            MoveCause.EvenReplicas => Uneven("Replicas", evenness!.Replicas, Count),
            _ when evenness!.CountsEvictions =>
                $"Evictions are uneven: for its maxmemory, {from} receives more new data than {to}.",
            _ => Uneven("Stored bytes", evenness.Bytes, Bytes),
        };
        var deed = move.Kind switch
        {
            MoveKind.LeaderTransfer => $"The leadership of shard {shard} moves to {to}.",
            MoveKind.AddReplica => $"A replica is added on {to}.",
            MoveKind.RemoveReplica => $"The replica of shard {shard} on {from} is removed.",
            _ when action.Cause == MoveCause.Repair => $"The replica is rebuilt on {to}.",
            _ => $"The replica of shard {shard} on {from} moves to {to}.",
        };
        return $"{reason} {deed}";

        string Zone(int node) => state.Nodes[node].Zone is { Length: > 0 } zone ? $"zone {zone}" : "the unnamed zone";

        string Uneven(string what, ShareTally tally, Func<double, string> text) =>
            $"{what} are uneven: {from} has {text(tally.Amount(move.From))} (fair share "
            + $"{text(tally.Share(move.From))}) and {to} has {text(tally.Amount(move.To))} (fair share "
            + $"{text(tally.Share(move.To))}).";
    }

    private static string Replicas(int count) => count == 1 ? "1 replica" : $"{count} replicas";

    private static string Count(double amount) => amount.ToString("0.#", CultureInfo.InvariantCulture);

    private static string Bytes(double bytes) =>
        bytes < 1 << 30 ? $"{Count(Math.Round(bytes / (1 << 20)))} MiB" : $"{Count(bytes / (1 << 30))} GiB";
}
