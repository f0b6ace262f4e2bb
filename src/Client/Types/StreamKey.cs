using ShardStore.Client.Requests;
using ShardStore.Resp;
using static ShardStore.Client.Requests.KeyCalls;
using static ShardStore.Client.Requests.TypedReplies;

namespace ShardStore.Client;

/// <summary>A key that holds a stream, which is a log of entries with increasing IDs.</summary>
public sealed class StreamKey
{
    private readonly KeyCalls _calls;

    internal StreamKey(KeyCalls calls) => _calls = calls;

    private KvBytes Key => _calls.Key;

    /// <summary>Appends an entry, and returns its ID.</summary>
    public ValueTask<KvResult<string>> AddAsync(
        IEnumerable<KeyValuePair<KvBytes, KvBytes>> fields, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(
            ["XADD", Key, "*", .. fields.SelectMany(field => new[] { field.Key, field.Value })], reply => reply.Text,
            cancellationToken);

    /// <summary>Removes entries. Returns how many existed.</summary>
    public ValueTask<KvResult<long>> RemoveAsync(
        IEnumerable<string> ids, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["XDEL", Key, .. ids], Number, cancellationToken);

    /// <summary>Keeps only the newest entries. Returns how many were removed.</summary>
    public ValueTask<KvResult<long>> TrimAsync(long length, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["XTRIM", Key, "MAXLEN", Text(length)], Number, cancellationToken);

    /// <summary>Returns the number of entries.</summary>
    public ValueTask<long> CountAsync(CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["XLEN", Key], Number, cancellationToken);

    /// <summary>Returns the entries between two IDs, including both.</summary>
    public ValueTask<StreamEntry[]> GetRangeAsync(
        string first = "-", string last = "+", int count = int.MaxValue,
        CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["XRANGE", Key, first, last, "COUNT", Text(count)], StreamEntry.All, cancellationToken);

    /// <summary>Waits for entries that follow an ID. Returns none after the timeout.</summary>
    /// <exception cref="ArgumentException">The ID is <c>$</c>, with which a retry could skip entries.</exception>
    public async ValueTask<StreamEntry[]> WaitAndReadAsync(
        string afterId, TimeSpan timeout, int count = 100, CancellationToken cancellationToken = default)
    {
        if (afterId == "$")
            throw new ArgumentException("'$' could skip entries; pass the last ID that you have read", nameof(afterId));
        var result = await _calls.WaitAsync(
            CommandKind.Read, ms => ["XREAD", "COUNT", Text(count), "BLOCK", Text(ms), "STREAMS", Key, afterId],
            StreamEntry.OfFirstStream, timeout, cancellationToken).ConfigureAwait(false);
        return result.EnsureDone();
    }

    /// <summary>Refers to a consumer group of this stream.</summary>
    public StreamGroup Group(KvBytes name) => new(_calls, name);
}

/// <summary>An entry of a stream.</summary>
public readonly record struct StreamEntry(string Id, IReadOnlyList<KeyValuePair<KvBytes, KvBytes>> Fields)
{
    internal static StreamEntry[] All(RespReply reply) =>
        Each(reply, static entry => new StreamEntry(entry.At(0).Text, TypedReplies.Fields(entry.At(1))));

    internal static StreamEntry[] OfFirstStream(RespReply reply) => reply.IsNull ? [] : All(reply.At(0).At(1));
}
