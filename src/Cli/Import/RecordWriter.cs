using System.Buffers;
using ShardStore.Cli.Backup;
using ShardStore.Cli.Loading;
using ShardStore.Client;
using ShardStore.Engine;
using ShardStore.Resp;

namespace ShardStore.Cli.Import;

/// <summary>Writes records into one database of the cluster, and deletes the keys of those that do not exist.</summary>
internal sealed class RecordWriter : IAsyncDisposable
{
    private const int WholeBytesMax = 8 << 20;
    private const int ExpandedBytesMax = 32 << 20;

    private readonly RestoreTarget _target;
    private readonly bool _keeps;
    private readonly CancellationToken _stop;
    private readonly BatchQueue _queue;
    private readonly ArrayBufferWriter<byte> _body = new();
    private long _written;

    /// <param name="target">The database.</param>
    /// <param name="keeps">Only missing keys are written.</param>
    /// <param name="stop">Cancels the writes.</param>
    public RecordWriter(RestoreTarget target, bool keeps, CancellationToken stop) =>
        (_target, _keeps, _stop, _queue) = (target, keeps, stop, new BatchQueue(target, WriteAsync));

    public ValueTask AddAsync(RdbRecord record)
    {
        record = record.WithTextJson();
        var exists = record.ExpireAtMs == 0 ? record.ExistsAt(0) : record.ExistsAt(_target.NowMs);
        if (exists && !FitsIntoRequest(record))
            return new ValueTask(WriteLargeAsync(record));
        var body = _body.GetSpan(1 + record.Value.Length)[..(1 + record.Value.Length)];
        body[0] = (byte)record.Type;
        record.Value.Span.CopyTo(body[1..]);
        _queue.Add(record.Key.Span, exists ? new(BulkForm.Rdb, record.ExpireAtMs, body) : default);
        return _queue.HasFull ? _queue.SendFullAsync() : default;
    }

    /// <summary>Waits for all writes, and returns the number of keys that were written.</summary>
    public async Task<long> FlushAsync()
    {
        await _queue.FlushAsync();
        return _written;
    }

    public ValueTask DisposeAsync() => _queue.DisposeAsync();

    private static bool FitsIntoRequest(RdbRecord record) => record.Value.Length <= WholeBytesMax
        && !(record.MayExpandTo(ExpandedBytesMax) && record.Size().TotalBytes > ExpandedBytesMax);

    private static BackupException Failure(KvBytes key, int others, ClientException cause) => new(
        $"could not write the key '{RespErrorText.Show(key.Span)}'{(others > 0 ? $" and {others} others" : "")}: "
        + $"{cause.Message}; run the import again to resume", cause);

    private async Task WriteAsync(IReadOnlyList<BulkItem> items)
    {
        var commands = new BatchCommands(_target, _stop);
        try
        {
            var isMissing = _keeps ? await commands.FindMissingAsync(items) : null;
            var wanted = isMissing is null ? items : [.. items.Where((_, i) => isMissing[i])];
            await commands.WriteAsync(wanted, replaces: true);
            Interlocked.Add(ref _written, wanted.Count);
        }
        catch (ClientException failure)
        {
            throw Failure(items[0].Key, items.Count - 1, failure);
        }
    }

    /// <summary>Gives a value the form that it has in a backup, so that it is written as a restore would.</summary>
    private StoredCollection Convert(RdbRecord record)
    {
        try
        {
            var (keys, bytes) = OfflineKeys.Convert(record.Key.Span, record.Type, record.Value.Span);
            return new(keys, record.Key, record.KeyType, bytes, record.ExpireAtMs) { NowMs = _target.NowMs };
        }
        catch (CommandException malformed)
        {
            throw new BackupException($"could not read the key {record.Name}: {malformed.Message}", malformed);
        }
    }

    private async Task WriteLargeAsync(RdbRecord record)
    {
        try
        {
            var exists = await _target.ExistsAsync(record.Key, _stop);
            if (_keeps && exists)
                return;
            var (values, source) = (new LargeValues(_target, _stop), Convert(record));
            Task WriteAsAsync(KvBytes key) => values.WriteAsync(source, key, replaces: true);
            // An interruption must neither destroy an old value nor leave a part of the new one to other clients.
            await ((exists || _target.IsInUse) && LargeValues.TakesSteps(source)
                ? StagedKey.WriteAsync(_target, record.Key, replaces: true, WriteAsAsync, _stop)
                : WriteAsAsync(record.Key));
            Interlocked.Increment(ref _written);
        }
        catch (ClientException failure)
        {
            throw Failure(record.Key, others: 0, failure);
        }
    }
}
