using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;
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

    private static bool AreEqual(RespReply left, RespReply right) => left.Kind == right.Kind
        && left.Integer == right.Integer && left.Bytes.Span.SequenceEqual(right.Bytes.Span)
        && left.Items.Length == right.Items.Length
        && left.Items.ToArray().Zip(right.Items.ToArray(), AreEqual).All(isEqual => isEqual);

    private static bool IsGone(StoredCollection source, long nowMs) => source.IsExpired(nowMs)
        || (source.Type == KeyType.Hash && (source with { NowMs = nowMs }).Read("HLEN", source.Key).Integer == 0);

    private async ValueTask RestoreAsync(StoredCollection source, CancellationToken stop)
    {
        passed(source.Bytes);
        if (IsGone(source, target.NowMs))
        {
            tally.OnExpired();
            return;
        }
        if ((rules.KeepsExisting && await target.ExistsAsync(source.Key, stop))
            || (!rules.IsDryRun && !await TryWriteAsync(source, stop)))
        {
            tally.OnKept();
            return;
        }
        tally.OnWritten(source.Bytes);
        if (rules.IsDryRun || (rules.IsLive && !rules.ComparesValues))
            return;
        if (await IsThereAsync(source, stop))
            tally.OnReadBack();
        else if (!IsGone(source, target.LatestMs))
            throw BackupException.NotReadBack(source.Key.Span);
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

    private async Task<bool> IsThereAsync(StoredCollection source, CancellationToken stop)
    {
        var isThere = await AnswersAsync(["PEXPIRETIME", source.Key], source.Read("PEXPIRETIME", source.Key));
        foreach (var (command, reply, items) in rules.ComparesValues ? source.Pages() : [])
            isThere &= await (source.Type == KeyType.Hash ? HasFieldsAsync(items) : AnswersAsync(command, reply));
        return isThere;

        async Task<bool> AnswersAsync(KvBytes[] command, RespReply expected) =>
            AreEqual(expected, await target.ExecuteAsync(source.Key, command, RawCommandKind.Read, stop));

        // Fields may expire at any moment, so the pages of the two hashes need not be the same.
        async Task<bool> HasFieldsAsync(RespReply[] page)
        {
            if (source.ExpiryTimes(page) is not [_, ..] fields)
                return true;
            var values = await target.ExecuteAsync(
                source.Key, ["HMGET", source.Key, .. fields.Select(each => each.Field)], RawCommandKind.Read, stop);
            return Enumerable.Range(0, fields.Length).All(i => AreEqual(page[(2 * i) + 1], values.Items.Span[i])
                || (fields[i].ExpireAtMs > 0 && fields[i].ExpireAtMs <= target.LatestMs));
        }
    }
}
