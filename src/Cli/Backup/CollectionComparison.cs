using System.Globalization;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Backup;

/// <summary>Compares a collection of a backup with the key of the same name in the cluster, by sending the same reads
/// to both.</summary>
internal sealed class CollectionComparison(StoredCollection source, RestoreTarget target, CancellationToken stop)
{
    private KvBytes Key => source.Key;

    /// <summary>This also shows that the key exists.</summary>
    public async Task<bool> HasSameExpiryAsync() =>
        AreEqual(source.Read("PEXPIRETIME", Key), await AskAsync("PEXPIRETIME", Key));

    public async Task<bool> HasSameValueAsync()
    {
        foreach (var (command, reply, items) in source.Pages())
        {
            if (source.Type == KeyType.Hash ? !await HasFieldsAsync(items)
                : source.Type == KeyType.SortedSet ? !HaveSameScores(reply, await AskAsync(command))
                : !AreEqual(reply, await AskAsync(command)))
                return false;
        }
        return source.Type switch
        {
            KeyType.Hash => await HasSameFieldNamesAsync(),
            KeyType.Stream => await HasSameGroupsAsync(),
            _ => true,
        };
    }

    /// <summary>In a list of names and values, the value of the name <paramref name="ignored"/> may differ.</summary>
    private static bool AreEqual(RespReply left, RespReply right, string? ignored = null)
    {
        var lefts = WithoutActivity(left.Items.Span);
        var rights = WithoutActivity(right.Items.Span);
        if (left.Kind != right.Kind || left.Integer != right.Integer || lefts.Length != rights.Length
            || !left.Bytes.Span.SequenceEqual(right.Bytes.Span))
            return false;
        for (var i = 0; i < lefts.Length; i++)
        {
            if (!AreEqual(lefts[i], rights[i], ignored)
                && !(i % 2 == 1 && ignored is not null && lefts[i - 1].Text == ignored))
                return false;
        }
        return true;
    }

    /// <summary>Compares two replies of ZSCAN. Releases before 1.4.0 print a score with more digits.</summary>
    private static bool HaveSameScores(RespReply left, RespReply right) =>
        left.Items.ToArray() is [var cursor, { Items: var lefts }]
        && right.Items.ToArray() is [var otherCursor, { Items: var rights }]
        && AreEqual(cursor, otherCursor) && lefts.Length == rights.Length
        && Enumerable.Range(0, lefts.Length).All(i => AreEqual(lefts.Span[i], rights.Span[i])
            || (i % 2 == 1 && NumberIn(lefts.Span[i]) == NumberIn(rights.Span[i])));

    private static double NumberIn(RespReply score) =>
        double.TryParse(score.Bytes.Span, CultureInfo.InvariantCulture, out var number) ? number : double.NaN;

    /// <summary>A dump has no room for the time at which a consumer was last active, and releases before 1.4.0 do not
    /// report it.</summary>
    private static ReadOnlySpan<RespReply> WithoutActivity(ReadOnlySpan<RespReply> items) =>
        items is [_, _, _, _, var name, { Kind: RespReplyKind.Integer }, ..]
        && name.Bytes.Span.SequenceEqual("active-time"u8) ? (RespReply[])[.. items[..4], .. items[6..]] : items;

    /// <summary>XPENDING returns idle times instead of delivery times, so the times of a page may all differ by the
    /// same amount. An idle time of 0 is also that of a delivery which is ahead of the node's clock.</summary>
    private static bool HasSamePending(PendingEntry[] expected, PendingEntry[] actual, long actualNowMs) =>
        expected.Select(each => each with { DeliveredMs = 0 })
            .SequenceEqual(actual.Select(each => each with { DeliveredMs = 0 }))
        && expected.Zip(actual).Where(pair => pair.Second.Consumer is not null && pair.Second.DeliveredMs < actualNowMs)
            .DistinctBy(pair => pair.First.DeliveredMs - pair.Second.DeliveredMs).Count() <= 1;

    /// <summary>Fields may expire at any moment, so the pages of the two hashes need not be the same.</summary>
    private async Task<bool> HasFieldsAsync(RespReply[] page)
    {
        if (source.ExpiryTimes(page) is not [_, ..] fields)
            return true;
        KvBytes[] names = [.. fields.Select(each => each.Field)];
        var values = (await AskAsync(["HMGET", Key, .. names])).Items;
        var times = (await AskAsync(["HPEXPIRETIME", Key, "FIELDS", $"{names.Length}", .. names])).Items;
        return Enumerable.Range(0, fields.Length).All(i =>
            (AreEqual(page[(2 * i) + 1], values.Span[i]) && times.Span[i].Integer == fields[i].ExpireAtMs)
            || (fields[i].ExpireAtMs > 0 && fields[i].ExpireAtMs <= target.LatestMs));
    }

    /// <summary>The cluster must have no further fields, and those of a small hash must be in the same order.</summary>
    private async Task<bool> HasSameFieldNamesAsync()
    {
        // The node's clock may be behind, so it may still show fields that have expired here.
        var whole = source with { NowMs = 1 };
        if (whole.OrderedFields() is not { } ordered)
            return (await AskAsync("HLEN", Key)).Integer <= whole.Read("HLEN", Key).Integer;
        KvBytes[] actual = [.. (await AskAsync("HKEYS", Key)).Items.ToArray().Select(name => name.Bytes)];
        return ordered.Select(name => new KvBytes(name.Bytes)).Intersect(actual).SequenceEqual(actual);
    }

    /// <summary>The report has the counters, the groups and their consumers, and the first delivery time of each.
    /// </summary>
    private async Task<bool> HasSameGroupsAsync()
    {
        var (expected, actual) = (source.Read(source.StreamReportCommand), await AskAsync(source.StreamReportCommand));
        if (!AreEqual(expected, actual)
            && (!AreEqual(expected, actual, ignored: "seen-time") || StreamState.Of(source).FitsIntoDump))
            return false;
        foreach (var group in StreamState.Field(expected, "groups").Items.ToArray())
        {
            foreach (var (command, entries) in source.PendingPages(StreamState.Field(group, "name").Bytes))
            {
                var found = StoredCollection.PendingIn(await AskAsync(command), source.NowMs);
                if (!HasSamePending(entries, found, source.NowMs))
                    return false;
            }
        }
        return true;
    }

    private ValueTask<RespReply> AskAsync(params KvBytes[] command) =>
        target.ExecuteAsync(Key, command, RawCommandKind.Read, stop);
}
