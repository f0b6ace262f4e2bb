using ShardStore.Client.Requests;
using static ShardStore.Client.Requests.KeyCalls;
using static ShardStore.Client.Requests.TypedReplies;

namespace ShardStore.Client;

/// <summary>A consumer group. It delivers each entry of a stream to one consumer, and keeps the entry pending until it
/// is acknowledged.</summary>
public sealed class StreamGroup
{
    private readonly KeyCalls _calls;
    private readonly KvBytes _name;

    internal StreamGroup(KeyCalls calls, KvBytes name) => (_calls, _name) = (calls, name);

    private KvBytes Key => _calls.Key;

    /// <summary>Creates the group and, if necessary, the stream. If the group exists, the write is rejected with the
    /// error code BUSYGROUP.</summary>
    public ValueTask<KvResult<bool>> CreateAsync(string afterId = "0", CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["XGROUP", "CREATE", Key, _name, afterId, "MKSTREAM"], Acknowledged, cancellationToken);

    /// <summary>Deletes the group. Returns true if it existed.</summary>
    public ValueTask<KvResult<bool>> DeleteAsync(CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["XGROUP", "DESTROY", Key, _name], Flag, cancellationToken);

    /// <summary>Waits for entries that have not been delivered yet. Returns none after the timeout.</summary>
    public ValueTask<KvResult<StreamEntry[]>> WaitAndReadAsync(
        KvBytes consumer, TimeSpan timeout, int count = 100, CancellationToken cancellationToken = default) =>
        _calls.WaitAsync(
            CommandKind.Write,
            ms =>
                ["XREADGROUP", "GROUP", _name, consumer, "COUNT", Text(count), "BLOCK", Text(ms), "STREAMS", Key, ">"],
            StreamEntry.OfFirstStream, timeout, cancellationToken);

    /// <summary>Marks entries as processed. Returns how many were pending.</summary>
    public ValueTask<KvResult<long>> AcknowledgeAsync(
        IEnumerable<string> ids, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["XACK", Key, _name, .. ids], Number, cancellationToken);

    /// <summary>Takes over entries that have been pending for too long. Repeat the call with the returned cursor until
    /// that is <c>0-0</c>.</summary>
    public ValueTask<KvResult<(string Cursor, StreamEntry[] Entries)>> ClaimAsync(
        KvBytes consumer, TimeSpan idleMin, string cursor = "0-0", int count = 100,
        CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(
            ["XAUTOCLAIM", Key, _name, consumer, Text((long)idleMin.TotalMilliseconds), cursor, "COUNT", Text(count)],
            reply => (reply.At(0).Text, StreamEntry.All(reply.At(1))), cancellationToken);
}
