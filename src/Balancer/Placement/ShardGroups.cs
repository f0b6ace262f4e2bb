namespace ShardStore.Balancer;

/// <summary>Finds the groups of shards that requests use together.</summary>
internal static class ShardGroups
{
    private const double PerSecondMin = 10;

    /// <summary>A pair must have this part of the requests across shards of both its members, which requests with
    /// random keys do not reach.</summary>
    private const double ShareMin = 0.4;

    /// <summary>Both limits are this much lower for a pair that already has one leader, so that it does not part and
    /// meet again with every measurement.</summary>
    private const double KeptFactor = 0.5;

    /// <summary>Returns the groups and their members in the order of the shards, which is the same in every round.
    /// </summary>
    public static IEnumerable<int[]> Of(PlanState state, IEnumerable<JointUse> uses)
    {
        var totals = uses.Where(use => use.One == use.Other).ToLookup(use => use.One, use => use.PerSecond);
        var groups = new Dictionary<int, List<int>>();
        foreach (var use in uses)
        {
            if (!state.TryShard(use.One, out var one) || !state.TryShard(use.Other, out var other) || one == other)
                continue;
            var needed = Math.Max(PerSecondMin, ShareMin * Math.Max(totals[use.One].Sum(), totals[use.Other].Sum()));
            if (use.PerSecond >= needed * (state.Leader(one) == state.Leader(other) ? KeptFactor : 1))
                Join(groups.GetValueOrDefault(one, [one]), groups.GetValueOrDefault(other, [other]));
        }
        return groups.Values.Distinct().Select(group => group.Order().ToArray()).OrderBy(group => group[0]);

        void Join(List<int> group, List<int> added)
        {
            if (group == added)
                return;
            group.AddRange(added);
            group.ForEach(shard => groups[shard] = group);
        }
    }
}
