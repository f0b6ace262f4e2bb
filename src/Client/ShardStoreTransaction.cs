using ShardStore.Client.Requests;
using ShardStore.Resp;

namespace ShardStore.Client;

/// <summary>
/// Commands that run together, with nothing in between, when <see cref="CommitAsync"/> is called. Their keys may be in
/// any shards. Each method queues a command, and its task completes with the commit, so do not await it before that.
/// The keys and values must not change until then. A transaction is committed once, and is not thread-safe.
/// </summary>
public sealed class ShardStoreTransaction : IAsyncDisposable
{
    private readonly TransactionExchange _exchange;
    private readonly TransactionQueue _queue;

    internal ShardStoreTransaction(TransactionExchange exchange, TransactionQueue queue) =>
        (_exchange, _queue) = (exchange, queue);

    /// <summary>Makes the commit fail if any of the keys changes from now on. Read them with the client afterward.
    /// </summary>
    /// <exception cref="ClientException">The keys could not be watched, so the commit will fail.</exception>
    public Task WatchAsync(IEnumerable<KvBytes> keys, CancellationToken cancellationToken = default)
    {
        _queue.ThrowIfClosed();
        KvBytes[] watched = [.. keys];
        return watched.Length == 0 ? Task.CompletedTask : _exchange.WatchAsync(watched, cancellationToken);
    }

    /// <summary>Runs the commands. If a watched key may have changed, none of them runs, and the result has
    /// <see cref="KvResult{T}.IsConditionFailed"/>. A command that fails, for example because its key has another type,
    /// reports that in its own result, and the others still take effect. A commit whose reply is lost is not repeated,
    /// and its outcome is unknown.</summary>
    /// <param name="cancellationToken">Stops waiting; the outcome is then unknown.</param>
    public async Task<KvResult<bool>> CommitAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            var replies = await _exchange.CommitAsync(_queue.Close(), cancellationToken).ConfigureAwait(false);
            if (replies.IsNull)
                _queue.Fail(new(ClientErrorKind.Refused, "a watched key has changed", mayHaveRun: false));
            else
                _queue.Complete(replies);
            return ReplyReading.AsSet(replies);
        }
        catch (ClientException error)
        {
            _queue.Fail(error);
            return CallOutcomes.Of<bool>(error);
        }
        catch (OperationCanceledException error)
        {
            _queue.Fail(new(ClientErrorKind.TimedOut, "the commit was canceled", mayHaveRun: true, error));
            throw;
        }
        finally
        {
            await DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Queues a read of a key, which returns null if it does not exist.</summary>
    public Task<KvBytes?> GetAsync(KvBytes key) => ReadAsync(CommandNames.Get, key, reply => ReplyReading.Value(reply));

    /// <summary>Queues a read of a key as UTF-8 text.</summary>
    public Task<string?> GetStringAsync(KvBytes key) =>
        ReadAsync(CommandNames.Get, key, reply => ReplyReading.Value(reply)?.ToString());

    /// <summary>Queues a check of whether a key exists.</summary>
    public Task<bool> ExistsAsync(KvBytes key) => ReadAsync(CommandNames.Exists, key, reply => reply.Integer != 0);

    /// <summary>Queues <see cref="ShardStoreClient.SetAsync"/>.</summary>
    public Task<KvResult<bool>> SetAsync(KvBytes key, KvBytes value, SetOptions options = default) =>
        WriteAsync(CommandBuilder.Set(key, value, options), ReplyReading.AsSet);

    /// <summary>Queues <see cref="ShardStoreClient.DeleteAsync"/>.</summary>
    public Task<KvResult<bool>> DeleteAsync(KvBytes key) =>
        WriteAsync(Write(CommandNames.Delete, key), ReplyReading.AsFlag);

    /// <summary>Queues <see cref="ShardStoreClient.IncrementAsync"/>.</summary>
    public Task<KvResult<long>> IncrementAsync(KvBytes key, long by = 1) =>
        WriteAsync(Write(CommandNames.IncrementBy, key).With(CommandBuilder.Digits(by)), ReplyReading.AsNumber);

    /// <summary>Queues <see cref="ShardStoreClient.ExpireAsync"/>.</summary>
    public Task<KvResult<bool>> ExpireAsync(KvBytes key, TimeSpan timeToLive) =>
        WriteAsync(Write(CommandNames.Expire, key).With(CommandBuilder.Milliseconds(timeToLive)), ReplyReading.AsFlag);

    /// <summary>Queues <see cref="ShardStoreClient.PersistAsync"/>.</summary>
    public Task<KvResult<bool>> PersistAsync(KvBytes key) =>
        WriteAsync(Write(CommandNames.Persist, key), ReplyReading.AsFlag);

    /// <summary>Queues any command. Its task throws a <see cref="ClientException"/> if it fails.</summary>
    public Task<RespReply> ExecuteAsync(RawCommand command)
    {
        ArgumentNullException.ThrowIfNull(command);
        if (command.Name?.ToUpperInvariant() is "MULTI" or "EXEC" or "DISCARD" or "WATCH" or "RESET" or "QUIT"
            or "SELECT")
            throw new ArgumentException($"{command.Name} cannot be queued in a transaction", nameof(command));
        _queue.ThrowIfClosed();
        return _queue.ReadAsync(CommandBuilder.Raw(command), reply => reply, null, CancellationToken.None).AsTask();
    }

    /// <summary>Refers to a hash, whose commands are queued.</summary>
    public HashKey Hash(KvBytes key) => new(new KeyCalls(_queue, key, null));

    /// <summary>Refers to a set, whose commands are queued.</summary>
    public SetKey Set(KvBytes key) => new(new KeyCalls(_queue, key, null));

    /// <summary>Refers to a list, whose commands are queued.</summary>
    public ListKey List(KvBytes key) => new(new KeyCalls(_queue, key, null));

    /// <summary>Refers to a sorted set, whose commands are queued.</summary>
    public SortedSetKey SortedSet(KvBytes key) => new(new KeyCalls(_queue, key, null));

    /// <summary>Refers to a stream, whose commands are queued.</summary>
    public StreamKey Stream(KvBytes key) => new(new KeyCalls(_queue, key, null));

    /// <summary>Refers to a HyperLogLog, whose commands are queued.</summary>
    public HyperLogLogKey HyperLogLog(KvBytes key) => new(new KeyCalls(_queue, key, null));

    /// <summary>Refers to a geospatial index, whose commands are queued.</summary>
    public GeoKey Geo(KvBytes key) => new(new KeyCalls(_queue, key, null));

    /// <summary>Refers to a JSON document, whose commands are queued.</summary>
    public JsonKey Json(KvBytes key) => new(new KeyCalls(_queue, key, null));

    /// <summary>Refers to a Bloom filter, whose commands are queued.</summary>
    public BloomFilterKey BloomFilter(KvBytes key) => new(new KeyCalls(_queue, key, null));

    /// <summary>Discards the commands and the watches, unless the transaction has been committed.</summary>
    public ValueTask DisposeAsync()
    {
        _queue.Dispose();
        return _exchange.ReleaseAsync();
    }

    private static ClientCommand Write(byte[] name, KvBytes key) => ClientCommand.OnKey(name, CommandKind.Write, key);

    private Task<T> ReadAsync<T>(byte[] name, KvBytes key, Func<RespReply, T> read) =>
        _queue.ReadAsync(ClientCommand.OnKey(name, CommandKind.Read, key), read, null, CancellationToken.None).AsTask();

    private Task<KvResult<T>> WriteAsync<T>(ClientCommand command, Func<RespReply, KvResult<T>> read) =>
        _queue.WriteAsync(command, read, null, CancellationToken.None).AsTask();
}
