using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ShardStore.Cli.Backup;
using ShardStore.Client;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>Writes keys into the cluster and compares them. All of its operations may be repeated.</summary>
internal sealed class ImportTarget(RestoreTarget cluster)
{
    private const int KeysAtOnce = 1000;

    public RestoreTarget Cluster => cluster;

    public static Task ForEachAsync<T>(
        IEnumerable<T> items, Func<T, CancellationToken, ValueTask> action, CancellationToken stop) =>
        Parallel.ForEachAsync(
            items, new ParallelOptions { MaxDegreeOfParallelism = KeysAtOnce, CancellationToken = stop }, action);

    /// <summary>Replaces or deletes the keys.</summary>
    public async Task WriteAsync(IEnumerable<RdbRecord> records, CancellationToken stop)
    {
        await using var writer = new RecordWriter(cluster, keeps: false, stop);
        foreach (var record in records)
            await writer.AddAsync(record);
        await writer.FlushAsync();
    }

    public async Task LoadAsync(ImportedLibraries libraries, CancellationToken stop)
    {
        foreach (var library in libraries.Loadable)
            await cluster.ExecuteAnywhereAsync(["FUNCTION", "LOAD", "REPLACE", library.Source], stop);
    }

    /// <summary>Returns null if the key does not exist, and <see cref="Expiry.Never"/> if it has no TTL.</summary>
    public async ValueTask<long?> ExpiryOfAsync(KvBytes key, CancellationToken stop) =>
        (await cluster.ExecuteAsync(key, ["PEXPIRETIME", key], RawCommandKind.Read, stop)).Integer switch
        {
            -2 => null,
            -1 => Expiry.Never,
            var expireAtMs => expireAtMs,
        };

    public async Task DeleteAsync(Predicate<int> slots, CancellationToken stop)
    {
        await foreach (var keys in ScanAsync(slots, stop))
            await WriteAsync(keys.Select(key => new RdbRecord(key, default, default, 0)), stop);
    }

    public async IAsyncEnumerable<KvBytes[]> ScanAsync(
        Predicate<int> slots, [EnumeratorCancellation] CancellationToken stop)
    {
        List<KvBytes> page = [];
        await foreach (var key in cluster.ScanAsync(stop))
        {
            if (slots(HashSlot.Of(key.Span)))
                page.Add(key);
            if (page.Count < KeysAtOnce)
                continue;
            yield return [.. page];
            page.Clear();
        }
        yield return [.. page];
    }

    /// <summary>Returns the records that differ from the cluster's. Keys that expire meanwhile count as absent. The
    /// server is null for the records of a file.</summary>
    public async Task<RdbRecord[]> FindDifferentAsync(
        IEnumerable<RdbRecord> records, SourceServer? server, CancellationToken stop)
    {
        var (different, expiryToleranceMs) = (new ConcurrentQueue<RdbRecord>(), server?.ExpiryToleranceMs ?? 0);
        await ForEachAsync(records, async (expected, token) =>
        {
            var key = expected.Key;
            var expiry = await cluster.ExecuteAsync(key, ["PEXPIRETIME", key], RawCommandKind.Read, token);
            var dump = await cluster.ExecuteAsync(key, ["DUMP", key], RawCommandKind.Read, token);
            var (actual, nowMs) = (RdbRecord.OfDump(key, dump, expiry.Integer), cluster.LatestMs);
            var parts = ValueDigest.PartsOf(expected, isReplicated: server is not null);
            var digest = ValueDigest.Of(expected, nowMs, parts);
            if (digest != ValueDigest.Of(actual, nowMs, parts)
                || (digest != 0 && Math.Abs(expected.ExpireAtMs - actual.ExpireAtMs) > expiryToleranceMs))
                different.Enqueue(expected);
        }, stop);
        return [.. different];
    }
}
