using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Control.Archive;

/// <summary>How one shard is rebuilt: from a base, with its log up to a time. The parents of a base without a snapshot
/// are replayed to their end.</summary>
internal sealed record ShardRecipe(ArchivedShard Shard, ShardBase Base, long UntilMs, ShardRecipe[] Parents)
{
    /// <summary>A sealed participant of a transaction reports no time, so the home shard can delete its decision at a
    /// time this much before the participant's commit. A restore must therefore replay at least that period.</summary>
    public const long SkewMsMax = 2 * ClusterClock.AgreementMs;

    public int Id => Shard.Range.Id;

    public ulong LastIndex { get; init; } = Shard.LastIndex(Base);

    /// <summary>The time must be in one of the catalog's windows.</summary>
    public static ShardRecipe[] For(ArchiveCatalog catalog, long timeMs)
    {
        var covering = Array.FindAll(catalog.Shards, shard => shard.BaseAt(timeMs) is not null);
        var shards = catalog.ShardsOf(covering[0].Timeline);
        return [.. covering.OrderBy(shard => shard.Range.FirstSlot)
            .Select(shard => Of(shards, shard, BaseOf(shard), timeMs))];

        ShardBase BaseOf(ArchivedShard shard) =>
            shard.BaseAt(timeMs - SkewMsMax) is { } earlier && timeMs <= shard.UntilMs(earlier)
                ? earlier : shard.BaseAt(timeMs)!;
    }

    /// <summary>One recipe for each base of a timeline. It ends at the next snapshot, whose content hash is known, or
    /// at once if the log reaches none.</summary>
    public static IEnumerable<ShardRecipe> BetweenSnapshots(Dictionary<int, ArchivedShard> shards) =>
        from shard in shards.Values
        from each in shard.Bases
        let next = shard.Bases.FirstOrDefault(
            other => other.Index > each.Index && other.Index <= shard.LastIndex(each))
        where next is not null || each.Snapshot is not null
        select Of(shards, shard, each, long.MaxValue) with { LastIndex = (next ?? each).Index };

    public static ShardRecipe[] WithAncestors(ShardRecipe[] recipes) =>
        [.. recipes.SelectMany(recipe => recipe.WithAncestors()).DistinctBy(recipe => recipe.Id)];

    /// <summary>Parents come before their children.</summary>
    public IEnumerable<ShardRecipe> WithAncestors() => Parents.SelectMany(each => each.WithAncestors()).Append(this);

    private static ShardRecipe Of(
        Dictionary<int, ArchivedShard> shards, ArchivedShard shard, ShardBase from, long untilMs) => new(
        shard, from, untilMs,
        [.. from.Parents.Select(id => Of(shards, shards[id], shards[id].FinalBase(), long.MaxValue))]);
}
