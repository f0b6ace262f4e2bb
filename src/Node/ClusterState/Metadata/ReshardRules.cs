using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.Shards.Routing;

namespace ShardStore.Node.ClusterState.Metadata;

/// <summary>What the metadata group allows of a split or merge.</summary>
public static class ReshardRules
{
    public const int ChildrenMax = 4;

    /// <summary>Why it cannot start now, or null.</summary>
    public static string? Refuse(MetaState state, StartReshard start, long nowMs)
    {
        if (state.Level < CommandLevel.Release12)
            return "splits and merges are possible once all initial nodes have joined";
        if (RoleRecord.Of(state.Cluster).Role != ClusterRole.Primary)
            return "only a primary can split or merge its shards; see `ctl standby status`";
        if (state.Reshards.Active is { } active)
            return $"{Name(active)} is still in progress, and only one split or merge runs at a time";
        if (start.Shards.Length != (start.Kind == ReshardKind.Split ? 1 : 2))
            return "a split takes one shard, and a merge takes two";
        if (state.LastShard + start.Cuts.Length + 1 > ShardMap.ShardIdMax)
            return $"the cluster has used all its {ShardMap.ShardIdMax} shard ids; restore a backup into a new cluster";
        foreach (var id in start.Shards)
        {
            if (!state.Shards.ContainsKey(id))
                return $"shard {id} does not exist";
            if (state.ActiveMigrations.Any(migration => migration.Shard == id))
                return $"shard {id} is being moved; try again when the move has finished";
        }
        var first = state.Shards[start.Shards[0]];
        return start.Kind == ReshardKind.Split
            ? RefuseSplit(first, start, state.Reshards.Crossings, nowMs)
            : RefuseMerge(first, state.Shards[start.Shards[1]]);
    }

    public static bool IsLegal(ReshardStage from, ReshardStage to) => to == ReshardStage.Failed
        ? from is ReshardStage.Aligning or ReshardStage.Copying
        : from < ReshardStage.Done && to == from + 1;

    /// <summary>Whether two shards have their replicas on the same nodes.</summary>
    public static bool AreAligned(ShardRecord one, ShardRecord other) =>
        one.Replicas.Select(replica => replica.Node).Order()
            .SequenceEqual(other.Replicas.Select(replica => replica.Node).Order());

    public static string Name(ReshardRecord record) => record.Kind == ReshardKind.Split
        ? $"the split of shard {record.Parents[0].Id}"
        : $"the merge of shards {record.Parents[0].Id} and {record.Parents[1].Id}";

    /// <summary>Why one of the cuts would break clients' commands, or null.</summary>
    internal static string? RefuseCrossed(IEnumerable<int> cuts, CrossedCuts crossings, long nowMs) =>
        cuts.FirstOrDefault(cut => crossings.WasCrossed(cut, nowMs)) is > 0 and var slot
            ? $"slot {slot}: in the last {CrossedCuts.DaysKept} days, commands have used keys on both sides of it, and "
                + "they would fail with CROSSSLOT after the split; give those keys a common hash tag, choose another "
                + "slot, or use --force"
            : null;

    private static string? RefuseSplit(ShardRecord shard, StartReshard start, CrossedCuts crossings, long nowMs)
    {
        if (shard.FirstSlot == shard.LastSlot)
            return $"shard {shard.Id} has only one slot, so it cannot be split";
        if (start.Cuts.Length is < 1 or >= ChildrenMax)
            return $"a split takes 1 to {ChildrenMax - 1} slots to cut at, not {start.Cuts.Length}";
        var previous = shard.FirstSlot;
        foreach (var cut in start.Cuts)
        {
            if (cut <= previous || cut > shard.LastSlot)
            {
                return $"slot {cut}: the cuts of shard {shard.Id} must be different slots from {shard.FirstSlot + 1} "
                    + $"to {shard.LastSlot}, in ascending order";
            }
            previous = cut;
        }
        return start.IsForced ? null : RefuseCrossed(start.Cuts, crossings, nowMs);
    }

    private static string? RefuseMerge(ShardRecord one, ShardRecord other)
    {
        if (one.LastSlot + 1 != other.FirstSlot && other.LastSlot + 1 != one.FirstSlot)
        {
            return $"shard {one.Id} has slots {one.FirstSlot}-{one.LastSlot} and shard {other.Id} has slots "
                + $"{other.FirstSlot}-{other.LastSlot}; only shards with adjacent slots can be merged";
        }
        return one.Replicas.Length == other.Replicas.Length ? null
            : $"shard {one.Id} has {one.Replicas.Length} replicas and shard {other.Id} has {other.Replicas.Length}; "
                + "try again when both have the cluster's replica count";
    }
}
