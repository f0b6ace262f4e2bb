using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Storage;

namespace ShardStore.Cli.Backup;

/// <summary>Writes the collections of one unpacked shard into a cluster, and reads each one back.</summary>
internal sealed class CollectionRestore(
    IKeyValueStore store, RestoreTarget target, RestoreTally tally, KeyRules rules, Action<long> passed)
    : IRecordVisitor
{
    private const int RecordsPerStep = 2048;
    private const int KeysAtOnce = 128;

    private readonly ShardStateMachine _shard = new(store);
    private readonly List<StoredCollection> _found = [];

    public async Task RunAsync(CancellationToken stop)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = KeysAtOnce, CancellationToken = stop };
        ulong cursor = 0;
        do
        {
            _found.Clear();
            cursor = store.Scan(cursor, RecordsPerStep, this);
            await Parallel.ForEachAsync(_found, options, RestoreAsync);
        }
        while (cursor != 0);
    }

    public void Visit(
        KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
    {
        if (space != Databases.KeysOf(target.Database) || KeyTypes.Of(sequence) == KeyType.String
            || !rules.Selects(key))
            return;
        var bytes = key.Length + KeyTypes.ValueBytes(sequence, value);
        _found.Add(new(_shard, key.ToArray(), KeyTypes.Of(sequence), bytes, expireAtMs)
        {
            NowMs = target.NowMs,
            Database = target.Database,
        });
    }

    private static bool IsGone(StoredCollection source, long nowMs) => source.IsExpired(nowMs)
        || (source.Type == KeyType.Hash && (source with { NowMs = nowMs }).Read("HLEN", source.Key).Integer == 0);

    private async ValueTask RestoreAsync(StoredCollection source, CancellationToken stop)
    {
        passed(source.Bytes);
        var isGone = IsGone(source, target.NowMs);
        var isWritten = !isGone && !(rules.KeepsExisting && await target.ExistsAsync(source.Key, stop))
            && (rules.IsDryRun || await TryWriteAsync(source, stop));
        if (isWritten)
            tally.OnWritten(source.Bytes);
        else if (isGone)
            tally.OnExpired();
        else
            tally.OnKept();
        if (rules.IsDryRun)
            return;
        if (!isWritten && rules.IsLive && !RebuildCommands.IsSmall(source with { NowMs = 1 }))
            await StagedKey.DiscardAsync(target, source.Key, stop);
        if (isWritten ? !rules.IsLive || rules.ComparesValues : !isGone && rules.ComparesKept)
            await ReadBackAsync(source, stop);
    }

    private async Task<bool> TryWriteAsync(StoredCollection source, CancellationToken stop)
    {
        if (rules.IsLive && !RebuildCommands.IsSmall(source))
            return await StagedKey.WriteAsync(target, source.Key, !rules.KeepsExisting, BuildAsync, stop);
        try
        {
            await BuildAsync(source.Key);
            return true;
        }
        catch (ClientException failure) when (
            rules.KeepsExisting && failure.Message.Contains("BUSYKEY", StringComparison.Ordinal))
        {
            return false;
        }

        async Task BuildAsync(KvBytes key)
        {
            foreach (var command in RebuildCommands.Of(source, key, replaces: !rules.KeepsExisting))
                await target.ExecuteAsync(key, command, RawCommandKind.Write, stop);
        }
    }

    private async Task ReadBackAsync(StoredCollection source, CancellationToken stop)
    {
        var comparison = new CollectionComparison(source, target, stop);
        try
        {
            if (await comparison.HasSameExpiryAsync()
                && (!rules.ComparesValues || await comparison.HasSameValueAsync()))
                tally.OnReadBack();
            else if (!IsGone(source, target.LatestMs))
                throw BackupException.NotReadBack(source.Key.Span);
        }
        catch (ClientException failure) when (failure.ErrorCode is not null && IsGone(source, target.LatestMs))
        {
            // Some reads of streams and filters fail instead of returning nothing when the key has expired.
        }
    }
}
