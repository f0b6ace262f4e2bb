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
            if (source.Type == KeyType.Hash ? !await HasFieldsAsync(items) : !AreEqual(reply, await AskAsync(command)))
                return false;
        }
        return source.Type switch
        {
            KeyType.Hash => await HasSameFieldNamesAsync(),
            KeyType.Stream => await HasSameGroupsAsync(),
            _ => true,
        };
    }

    private static bool AreEqual(RespReply left, RespReply right) =>
        left.Kind == right.Kind && left.Integer == right.Integer && left.Bytes.Span.SequenceEqual(right.Bytes.Span)
        && left.Items.Length == right.Items.Length
        && Enumerable.Range(0, left.Items.Length).All(i => AreEqual(left.Items.Span[i], right.Items.Span[i]));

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
        if (page.Length == 0)
            return true;
        KvBytes[] names = [.. page.Chunk(2).Select(pair => pair[0].Bytes)];
        KvBytes[] readTimes = ["HPEXPIRETIME", Key, "FIELDS", $"{names.Length}", .. names];
        var values = (await AskAsync(["HMGET", Key, .. names])).Items;
        var times = (await AskAsync(readTimes)).Items;
        long[] expected = [.. source.Read(readTimes).Items.ToArray().Select(time => time.Integer)];
        return Enumerable.Range(0, names.Length).All(i =>
            (AreEqual(page[(2 * i) + 1], values.Span[i]) && times.Span[i].Integer == expected[i])
            || (expected[i] > 0 && expected[i] <= target.LatestMs));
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
        if (!AreEqual(expected, actual))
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
