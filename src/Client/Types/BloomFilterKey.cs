using ShardStore.Client.Requests;
using static ShardStore.Client.Requests.KeyCalls;
using static ShardStore.Client.Requests.TypedReplies;

namespace ShardStore.Client;

/// <summary>A key that holds a Bloom filter. It may report an item that was never added, but never misses one.
/// </summary>
public sealed class BloomFilterKey
{
    private readonly KeyCalls _calls;

    internal BloomFilterKey(KeyCalls calls) => _calls = calls;

    /// <summary>Creates a filter, and fails if the key exists. Whenever the filter is full, it grows by the factor
    /// <paramref name="expansion"/>, unless that is 0.</summary>
    public ValueTask<KvResult<bool>> CreateAsync(
        double errorRate, long capacity, int expansion = 2, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(
            ["BF.RESERVE", _calls.Key, Text(errorRate), Text(capacity), "EXPANSION", Text(expansion)], Acknowledged,
            cancellationToken);

    /// <summary>Adds an item, and creates the filter if necessary. Returns true if the item is new.</summary>
    public ValueTask<KvResult<bool>> AddAsync(KvBytes item, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["BF.ADD", _calls.Key, item], Flag, cancellationToken);

    /// <summary>Returns for each item whether it is new. If the filter is full and cannot grow, the result ends before
    /// the first item that was not added.</summary>
    public ValueTask<KvResult<bool[]>> AddManyAsync(
        IEnumerable<KvBytes> items, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(
            ["BF.MADD", _calls.Key, .. items],
            reply => reply.Items.ToArray().TakeWhile(item => !item.IsError).Select(Flag).ToArray(), cancellationToken);

    /// <summary>Returns false if the item has certainly not been added.</summary>
    public ValueTask<bool> MayContainAsync(KvBytes item, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["BF.EXISTS", _calls.Key, item], Flag, cancellationToken);

    /// <summary>Returns false for each item that has certainly not been added.</summary>
    public ValueTask<bool[]> MayContainManyAsync(
        IEnumerable<KvBytes> items, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["BF.MEXISTS", _calls.Key, .. items], reply => Each(reply, Flag), cancellationToken);

    /// <summary>Returns the number of items that were new when they were added.</summary>
    public ValueTask<long> CountAsync(CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["BF.CARD", _calls.Key], Number, cancellationToken);
}
