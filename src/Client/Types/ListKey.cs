using ShardStore.Client.Requests;
using static ShardStore.Client.Requests.KeyCalls;
using static ShardStore.Client.Requests.TypedReplies;

namespace ShardStore.Client;

/// <summary>A key that holds a list. With the default ends, it is a first-in, first-out queue. A negative index counts
/// from the right.</summary>
public sealed class ListKey
{
    private readonly KeyCalls _calls;

    internal ListKey(KeyCalls calls) => _calls = calls;

    private KvBytes Key => _calls.Key;

    /// <summary>Adds elements one after the other. Returns the new length.</summary>
    public ValueTask<KvResult<long>> PushAsync(
        IEnumerable<KvBytes> elements, ListEnd to = ListEnd.Right, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync([to == ListEnd.Left ? "LPUSH" : "RPUSH", Key, .. elements], Number, cancellationToken);

    /// <summary>Removes and returns an element, or null if the list is empty.</summary>
    public ValueTask<KvResult<KvBytes?>> PopAsync(
        ListEnd from = ListEnd.Left, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync([from == ListEnd.Left ? "LPOP" : "RPOP", Key], Value, cancellationToken);

    /// <summary>Waits for an element, and removes and returns it. Returns null after the timeout.</summary>
    public ValueTask<KvResult<KvBytes?>> WaitAndPopAsync(
        TimeSpan timeout, ListEnd from = ListEnd.Left, CancellationToken cancellationToken = default) =>
        _calls.WaitAsync(
            CommandKind.Write, ms => [from == ListEnd.Left ? "BLPOP" : "BRPOP", Key, Text(ms / 1000.0)],
            reply => reply.IsNull ? null : Value(reply.At(1)), timeout, cancellationToken);

    /// <summary>Moves an element atomically to a list on the same shard. Returns it, or null if there is
    /// none.</summary>
    public ValueTask<KvResult<KvBytes?>> MoveAsync(
        KvBytes destination, ListEnd from = ListEnd.Left, ListEnd to = ListEnd.Right,
        CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["LMOVE", Key, destination, $"{from}", $"{to}"], Value, cancellationToken);

    /// <summary>Like <see cref="MoveAsync"/>, but waits for an element until the timeout.</summary>
    public ValueTask<KvResult<KvBytes?>> WaitAndMoveAsync(
        KvBytes destination, TimeSpan timeout, ListEnd from = ListEnd.Left, ListEnd to = ListEnd.Right,
        CancellationToken cancellationToken = default) =>
        _calls.WaitAsync(
            CommandKind.Write, ms => ["BLMOVE", Key, destination, $"{from}", $"{to}", Text(ms / 1000.0)], Value,
            timeout, cancellationToken);

    /// <summary>Returns the length.</summary>
    public ValueTask<long> CountAsync(CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["LLEN", Key], Number, cancellationToken);

    /// <summary>Returns the element at an index, or null.</summary>
    public ValueTask<KvBytes?> GetAsync(long index, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["LINDEX", Key, Text(index)], Value, cancellationToken);

    /// <summary>Returns the elements between two indexes, including both.</summary>
    public ValueTask<KvBytes[]> GetRangeAsync(
        long first = 0, long last = -1, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["LRANGE", Key, Text(first), Text(last)], Values, cancellationToken);

    /// <summary>Replaces the element at an index. The write is rejected if there is none.</summary>
    public ValueTask<KvResult<bool>> SetAsync(
        long index, KvBytes element, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["LSET", Key, Text(index), element], Acknowledged, cancellationToken);

    /// <summary>Removes the first occurrences of an element, the last ones if the count is negative, or all if it is 0.
    /// Returns how many were removed.</summary>
    public ValueTask<KvResult<long>> RemoveAsync(
        KvBytes element, long count = 1, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["LREM", Key, Text(count), element], Number, cancellationToken);

    /// <summary>Keeps only the elements between two indexes, including both.</summary>
    public ValueTask<KvResult<bool>> TrimAsync(long first, long last, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["LTRIM", Key, Text(first), Text(last)], Acknowledged, cancellationToken);
}

/// <summary>An end of a list.</summary>
public enum ListEnd
{
    /// <summary>The end with index 0.</summary>
    Left,

    /// <summary>The end with the highest index.</summary>
    Right,
}
