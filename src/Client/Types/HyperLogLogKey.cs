using ShardStore.Client.Requests;
using static ShardStore.Client.Requests.TypedReplies;

namespace ShardStore.Client;

/// <summary>A key that estimates the number of distinct elements that were added to it.</summary>
public sealed class HyperLogLogKey
{
    private readonly KeyCalls _calls;

    internal HyperLogLogKey(KeyCalls calls) => _calls = calls;

    private KvBytes Key => _calls.Key;

    /// <summary>Adds elements. Returns true if the estimate may have changed.</summary>
    public ValueTask<KvResult<bool>> AddAsync(
        IEnumerable<KvBytes> elements, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["PFADD", Key, .. elements], Flag, cancellationToken);

    /// <summary>Returns the estimate.</summary>
    public ValueTask<long> CountAsync(CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["PFCOUNT", Key], Number, cancellationToken);

    /// <summary>Adds the elements of other keys on the same shard.</summary>
    public ValueTask<KvResult<bool>> MergeAsync(
        IEnumerable<KvBytes> sourceKeys, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["PFMERGE", Key, .. sourceKeys], Acknowledged, cancellationToken);
}
