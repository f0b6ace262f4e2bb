using ShardStore.Client.Requests;
using ShardStore.Resp;
using static ShardStore.Client.Requests.KeyCalls;
using static ShardStore.Client.Requests.TypedReplies;

namespace ShardStore.Client;

/// <summary>A key that holds a hash, which maps fields to values.</summary>
public sealed class HashKey
{
    private readonly KeyCalls _calls;

    internal HashKey(KeyCalls calls) => _calls = calls;

    private KvBytes Key => _calls.Key;

    /// <summary>Returns a field's value, or null.</summary>
    public ValueTask<KvBytes?> GetAsync(KvBytes field, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["HGET", Key, field], Value, cancellationToken);

    /// <summary>Returns the value of each field, or null.</summary>
    public ValueTask<KvBytes?[]> GetManyAsync(
        IEnumerable<KvBytes> fields, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["HMGET", Key, .. fields], reply => Each(reply, Value), cancellationToken);

    /// <summary>Returns all fields and their values.</summary>
    public ValueTask<KeyValuePair<KvBytes, KvBytes>[]> GetAllAsync(CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["HGETALL", Key], Fields, cancellationToken);

    /// <summary>Returns whether a field exists.</summary>
    public ValueTask<bool> ContainsAsync(KvBytes field, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["HEXISTS", Key, field], Flag, cancellationToken);

    /// <summary>Returns the number of fields.</summary>
    public ValueTask<long> CountAsync(CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["HLEN", Key], Number, cancellationToken);

    /// <summary>Enumerates the fields page by page.</summary>
    public IAsyncEnumerable<KeyValuePair<KvBytes, KvBytes>> ScanAsync(
        ScanOptions options = default, CancellationToken cancellationToken = default) =>
        _calls.ScanAsync("HSCAN", options, Fields, cancellationToken);

    /// <summary>Sets a field and removes its time to live. Returns true if the field is new.</summary>
    public ValueTask<KvResult<bool>> SetAsync(
        KvBytes field, KvBytes value, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["HSET", Key, field, value], Flag, cancellationToken);

    /// <summary>Sets a field unless it exists. Returns true if it was set.</summary>
    public ValueTask<KvResult<bool>> TryAddAsync(
        KvBytes field, KvBytes value, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["HSETNX", Key, field, value], Flag, cancellationToken);

    /// <summary>Sets several fields atomically. Returns the number of new ones.</summary>
    public ValueTask<KvResult<long>> SetManyAsync(
        IEnumerable<KeyValuePair<KvBytes, KvBytes>> fields, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(
            ["HSET", Key, .. fields.SelectMany(field => new[] { field.Key, field.Value })], Number, cancellationToken);

    /// <summary>Removes fields. Returns how many existed.</summary>
    public ValueTask<KvResult<long>> RemoveAsync(
        IEnumerable<KvBytes> fields, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["HDEL", Key, .. fields], Number, cancellationToken);

    /// <summary>Adds to the integer in a field, and returns the sum.</summary>
    public ValueTask<KvResult<long>> IncrementAsync(
        KvBytes field, long by = 1, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["HINCRBY", Key, field, Text(by)], Number, cancellationToken);

    /// <summary>Sets a field's time to live. Returns true if the field exists.</summary>
    public ValueTask<KvResult<bool>> ExpireAsync(
        KvBytes field, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(
            ["HPEXPIRE", Key, CommandBuilder.Milliseconds(timeToLive), "FIELDS", "1", field], FirstFlag,
            cancellationToken);

    /// <summary>Removes a field's time to live. Returns true if it had one.</summary>
    public ValueTask<KvResult<bool>> PersistAsync(KvBytes field, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["HPERSIST", Key, "FIELDS", "1", field], FirstFlag, cancellationToken);

    /// <summary>Returns a field's time to live, which is <see cref="Timeout.InfiniteTimeSpan"/> if it has none, and
    /// null if the field does not exist.</summary>
    public ValueTask<TimeSpan?> GetTimeToLiveAsync(KvBytes field, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(
            ["HPTTL", Key, "FIELDS", "1", field], reply => ReplyReading.TimeToLive(reply.At(0)), cancellationToken);

    private static bool FirstFlag(RespReply reply) => Flag(reply.At(0));
}
