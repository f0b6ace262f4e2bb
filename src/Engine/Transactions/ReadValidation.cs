using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Decides whether what a transaction has fetched from a shard still holds. Every write renews the head of a
/// collection, so its version also covers the pages. A step without details only needs its keys to be unlocked.
/// <code>details: (database sequence deletions) for each key, (database is-count pattern digest)*</code></summary>
internal static class ReadValidation
{
    /// <summary>A transaction that locks its keys needs them to be equal now. One that does not needs them to have been
    /// equal ever since the fetch, so a missing key must not have come and gone. Nobody can have seen a key expire
    /// that the transaction's own intent has <paramref name="held"/> since before the fetch.</summary>
    public static bool Holds(ShardContext context, ArgumentList step, bool locks, Intent? held = null)
    {
        var (keys, claim) = (context.Keys, Claim.Of(step));
        var details = new FieldReader(step[2]);
        if (claim.HasAllKeys && context.Intents!.HasHolderOtherThan(claim.HeldId))
            return false;
        for (var i = TransactionStep.FirstKey; i < step.Count; i++)
        {
            var holder = context.Intents!.HolderOf(step[i]);
            if (holder is not null && holder.Id != held?.Id)
                return false;
            if (details.Length == 0)
                continue;
            keys.Database = (int)details.Number();
            EntryPrefetch.Run(keys, step.Slice(TransactionStep.FirstKey), i - TransactionStep.FirstKey);
            var (sequence, deletions) = ((ulong)details.Number(), details.Number());
            var isUnchanged = FetchCommand.TryRead(keys, keys.Space, step[i], ValueRange.None)
                ? keys.Record.Sequence == sequence
                    && (holder is not null || !ExpiredSince(context, step[i], claim.TimeMs))
                : sequence == 0 && StayedMissing(context, step[i], locks, deletions);
            if (!isUnchanged)
                return false;
        }
        var isExpiryVisible = held is not { Keys.HasAll: true } && Features.ExpiryConflicts.IsEnabledAt(context.Level);
        while (details.HasMore)
        {
            if (KeyListing.Run(context, ref details, into: null, isExpiryVisible ? claim.TimeMs : long.MaxValue)
                != details.Number())
                return false;
        }
        return true;
    }

    private static bool StayedMissing(ShardContext context, ReadOnlySpan<byte> key, bool locks, long deletions) =>
        locks ? FetchedWatch.Holds(context.Keys, key, deletions) : deletions == context.DeletionsOf(key);

    /// <summary>Other clients may already have seen the absence of what the transaction has read.</summary>
    private static bool ExpiredSince(ShardContext context, ReadOnlySpan<byte> key, long fromMs)
    {
        var (record, toMs) = (context.Keys.Record, context.NowMs);
        var dueAtMs = record.Type == KeyType.String ? 0 : Collection.DueAtMsOf(record.Value);
        if ((record.ExpireAtMs > fromMs && record.ExpireAtMs <= toMs) || (dueAtMs > fromMs && dueAtMs <= toMs))
            return true;
        if (dueAtMs == 0 || dueAtMs > fromMs || !Features.ExpiryConflicts.IsEnabledAt(context.Level))
            return false;
        // The head has only the earliest time, which belongs to a field that had expired but is not deleted yet.
        var nextMs = new HashFields(context.OpenLastRead(key), context.Keys).FirstExpiryAfter(fromMs);
        context.CloseCollections();
        return nextMs <= toMs;
    }
}
