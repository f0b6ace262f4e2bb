using ShardStore.Resp;
using ShardStore.Storage;

namespace ShardStore.Engine;

/// <summary>Counts a shard's keys, or lists those that match a pattern. The digest of the result is the same on all
/// replicas, although their order is not. It omits keys that have expired since <paramref name="sinceMs"/>.</summary>
internal sealed class KeyListing(ShardContext context, byte[] pattern, RespWriter? into, long sinceMs) : IRecordVisitor
{
    private const int SliceRecords = 1024;
    private const long FnvPrime = 0x100000001B3;

    private long _digest;

    public static long Run(ShardContext context, ref FieldReader query, RespWriter? into, long sinceMs = long.MaxValue)
    {
        // The store lacks the buffered writes of an event loop.
        if (context.Keys.Budget.IsLimited)
            WorkBudget.Exceed();
        var (database, isCount) = ((int)query.Number(), query.Flag());
        var listing = new KeyListing(context, query.Bytes().ToArray(), into, sinceMs);
        var count = database == DatabaseChange.None ? 0 : context.Keys.Store.CountOf(database).Keys;
        if (isCount || count == 0)
            return count;
        context.Keys.Database = database;
        var (store, space) = (context.Keys.Store, context.Keys.Space);
        for (KeyCursor cursor = default; (cursor = store.ScanSpace(space, cursor, SliceRecords, listing)) != default;)
        {
        }
        return listing._digest;
    }

    public void Visit(KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (space != context.Keys.Space || (pattern is not [(byte)'*'] && !Glob.IsMatch(pattern, key)))
            return;
        if (expireAtMs > sinceMs && expireAtMs <= context.NowMs)
            return;
        var hash = (expireAtMs << 8) + RecordTag.Of(sequence) + 1;
        foreach (var letter in key)
            hash = long.RotateLeft((hash ^ letter) * FnvPrime, 29);
        _digest += (hash ^ (hash >>> 32)) * FnvPrime;
        if (into is null)
            return;
        into.Number((long)sequence);
        into.Number(expireAtMs);
        into.Bytes(key);
        context.CheckReply();
    }
}
