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
            MoveCause.ZoneSpread => Crowded(state, move),
            MoveCause.PreferredZone =>
                $"The policy prefers {ZoneOf(state, move.To)} to {ZoneOf(state, move.From)} for leaders.",
            MoveCause.Distance =>
                $"A leader in {ZoneOf(state, move.To)} is nearer to the expected clients of shard {shard}, or to a "
                + $"majority of its replicas, than one in {ZoneOf(state, move.From)}.",
            MoveCause.NearClients =>
                $"Most requests for shard {shard} arrive at the standalone port of {to}, which has to forward them.",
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

        string Uneven(string what, ShareTally tally, Func<double, string> text) =>
            $"{what} are uneven: {from} has {text(tally.Amount(move.From))} (fair share "
            + $"{text(tally.Share(move.From))}) and {to} has {text(tally.Amount(move.To))} (fair share "
            + $"{text(tally.Share(move.To))}).";
    }

    private static string Crowded(PlanState state, MoveCandidate move)
    {
        var (shard, rules) = (state.IdOf(move.Shard), state.Rules);
        var before = rules.CrowdingOf(move.Shard, state.Traits.Zone(move.From), move.From);
        var after = rules.CrowdingOf(move.Shard, state.Traits.Zone(move.To), move.From);
        return before.IsForbidden ? $"The policy allows no replicas in {RegionOf(state, move.From)}."
            : before.InRegion > after.InRegion
                ? $"Shard {shard} has {Replicas(before.InRegion + 1)} in {RegionOf(state, move.From)} and "
                    + $"{after.InRegion} in {RegionOf(state, move.To)}."
            : before.InZone > after.InZone
                ? $"Shard {shard} has {Replicas(before.InZone + 1)} in {ZoneOf(state, move.From)} and {after.InZone} "
                    + $"in {ZoneOf(state, move.To)}."
            : $"Shard {shard} lacks a majority of its replicas in the zones that the policy prefers for leaders.";
    }

    private static string ZoneOf(PlanState state, int node) => Named("zone", state.Nodes[node].Zone);

    private static string RegionOf(PlanState state, int node) => Named("region", state.Nodes[node].Region);

    private static string Named(string kind, string name) => name.Length > 0 ? $"{kind} {name}" : $"the unnamed {kind}";

    private static string Replicas(int count) => count == 1 ? "1 replica" : $"{count} replicas";

    private static string Count(double amount) => amount.ToString("0.#", CultureInfo.InvariantCulture);

    private static string Bytes(double bytes) =>
        bytes < 1 << 30 ? $"{Count(Math.Round(bytes / (1 << 20)))} MiB" : $"{Count(bytes / (1 << 30))} GiB";
}
