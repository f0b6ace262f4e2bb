using ShardStore.Node.Archive;

namespace ShardStore.Cli.Backup.Continuous;

/// <summary>How one shard is rebuilt: from a base, with its log up to a time. The parents of a base without a snapshot
/// are replayed to their end.</summary>
internal sealed record ShardRecipe(ArchivedShard Shard, ShardBase Base, long UntilMs, ShardRecipe[] Parents)
{
    public int Id => Shard.Range.Id;

    public ulong LastIndex => Shard.LastIndex(Base);

    /// <param name="catalog">The time must be in one of its windows.</param>
    /// <param name="timeMs">The time to restore.</param>
    /// <param name="startsEarlier">Starts at the previous base, so that the replay passes a known content hash.</param>
    public static ShardRecipe[] For(ArchiveCatalog catalog, long timeMs, bool startsEarlier)
    {
        var covering = Array.FindAll(catalog.Shards, shard => shard.BaseAt(timeMs) is not null);
        var shards = catalog.ShardsOf(covering[0].Timeline);
        return [.. covering.OrderBy(shard => shard.Range.FirstSlot).Select(
            shard => Of(shard, shard.BasesAt(timeMs).TakeLast(startsEarlier ? 2 : 1).First(), timeMs))];

        ShardRecipe Of(ArchivedShard shard, ShardBase from, long untilMs) => new(
            shard, from, untilMs,
            [.. from.Parents.Select(id => Of(shards[id], shards[id].FinalBase(), long.MaxValue))]);
    }

    /// <summary>Parents come before their children.</summary>
    public IEnumerable<ShardRecipe> WithAncestors() => Parents.SelectMany(each => each.WithAncestors()).Append(this);
}
