namespace ShardStore.Balancer;

/// <summary>A move may not leave a shard spread worse over the regions and zones than it is. It need not improve the
/// spread: that is the work of <see cref="ReplicaSearch"/>, and this rule only guards.</summary>
internal static class ZoneSpread
{
    /// <summary>A drain may crowd a zone or a region, as long as the shard stays in as many zones.</summary>
    public static bool IsKept(PlanState state, MoveCandidate move, bool isDrain)
    {
        // Most often all zones are one; then nothing can be lost.
        var (from, to) = (state.Traits.Zone(move.From), state.Traits.Zone(move.To));
        if (from == to)
            return true;
        var before = state.Rules.CrowdingOf(move.Shard, from, move.From, countsAll: true);
        var after = state.Rules.CrowdingOf(move.Shard, to, move.From, countsAll: true);
        return !after.IsWorseThan(before) || (isDrain && (before.InZone > 0 || after.InZone == 0));
    }
}
