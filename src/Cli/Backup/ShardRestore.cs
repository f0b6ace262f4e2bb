using ShardStore.Storage;

namespace ShardStore.Cli.Backup;

/// <summary>Puts the records that one unpacked shard has in the target's database into a cluster, then reads them back.
/// A few batches are under way at once, each with all its records.</summary>
internal sealed class ShardRestore(RestoreTarget target, RestoreTally tally, KeyRules rules, Action<long> passed)
{
    private const int BatchesAtOnce = 4;
    private const int MissingShown = 3;

    public async Task WriteAsync(IKeyValueStore store, CancellationToken stop)
    {
        var before = tally.Written + tally.Expired + tally.Kept;
        await ForEachAsync(store, WriteAsync, stop);
        if (tally.Written + tally.Expired + tally.Kept - before < store.CountOf(target.Database).Keys)
            await new CollectionRestore(store, target, tally, rules, passed).RunAsync(stop);
    }

    /// <summary>Throws when something is not there that was written and has not expired.</summary>
    public async Task ReadBackAsync(IKeyValueStore store, int shard, CancellationToken stop)
    {
        var missing = new List<string>();
        await ForEachAsync(
            store,
            async (record, ended) =>
            {
                if (await IsThereAsync(record, ended))
                    return;
                lock (missing)
                    missing.Add(RestoreTarget.Show(record));
            },
            stop);
        if (missing.Count > 0)
        {
            throw new BackupException($"shard {shard}: {missing.Count} keys were written and acknowledged, but cannot "
                + $"be read back as they were ({string.Join(", ", missing.Take(MissingShown))}); is another client "
                + "writing to this cluster?");
        }
    }

    private async Task WriteAsync(StoredRecord record, CancellationToken stop)
    {
        passed(record.Bytes);
        if (!rules.Selects(record.Key))
            return;
        var isExpired = record.IsExpired(target.NowMs);
        if (!isExpired && await TryWriteAsync(record, stop))
        {
            tally.OnWritten(record.Bytes);
            return;
        }
        if (isExpired)
            tally.OnExpired();
        else
            tally.OnKept();
        if (rules.IsDryRun)
            return;
        if (rules.IsLive && RestoreTarget.NeedsParts(record))
            await StagedKey.DiscardAsync(target, record.Key, stop);
        if (rules.ComparesKept && !await IsThereAsync(record, stop))
            throw BackupException.NotReadBack(record.Key);
    }

    private async Task<bool> TryWriteAsync(StoredRecord record, CancellationToken stop)
    {
        if (rules.KeepsExisting && await target.ExistsAsync(record.Key, stop))
            return false;
        if (rules.IsDryRun)
            return true;
        if (!rules.IsLive)
            await target.WriteAsync(record, stop);
        else if (!await target.PublishAsync(record, !rules.KeepsExisting, stop))
            return false;
        else if (rules.ComparesValues && !await IsThereAsync(record, stop))
            throw BackupException.NotReadBack(record.Key);
        return true;
    }

    private async Task<bool> IsThereAsync(StoredRecord record, CancellationToken stop)
    {
        if (record.IsExpired(target.NowMs))
            return true;
        var isThere = await (rules.ComparesValues
            ? target.HasSameAsync(record, stop) : target.ExistsAsync(record.Key, stop));
        if (isThere)
            tally.OnReadBack();
        return isThere || record.IsExpired(target.NowMs);
    }

    private async Task ForEachAsync(
        IKeyValueStore store, Func<StoredRecord, CancellationToken, Task> handle, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var feed = new RecordFeed(store, target.Database);
        var walking = feed.RunAsync(ended.Token);
        var isDone = false;
        try
        {
            await Parallel.ForEachAsync(
                feed.Batches.ReadAllAsync(ended.Token),
                new ParallelOptions { MaxDegreeOfParallelism = BatchesAtOnce, CancellationToken = ended.Token },
                async (batch, token) => await Task.WhenAll(batch.Select(record => handle(record, token))));
            isDone = true;
        }
        finally
        {
            // The store is closed next: its walk must be over.
            if (!isDone)
                await ended.CancelAsync();
            await walking.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await walking;
    }
}
