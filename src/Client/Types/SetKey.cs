using ShardStore.Client.Requests;
using static ShardStore.Client.Requests.TypedReplies;

namespace ShardStore.Client;

/// <summary>A key that holds a set of distinct members. The other keys of a call must be on the same shard.</summary>
public sealed class SetKey
{
    private readonly KeyCalls _calls;

    internal SetKey(KeyCalls calls) => _calls = calls;

    private KvBytes Key => _calls.Key;

    /// <summary>Adds members. Returns the number of new ones.</summary>
    public ValueTask<KvResult<long>> AddAsync(
        IEnumerable<KvBytes> members, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["SADD", Key, .. members], Number, cancellationToken);

    /// <summary>Removes members. Returns how many existed.</summary>
    public ValueTask<KvResult<long>> RemoveAsync(
        IEnumerable<KvBytes> members, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["SREM", Key, .. members], Number, cancellationToken);

    /// <summary>Removes and returns a random member, or null if the set is empty.</summary>
    public ValueTask<KvResult<KvBytes?>> PopAsync(CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["SPOP", Key], Value, cancellationToken);

    /// <summary>Moves a member to another set atomically. Returns true if it existed.</summary>
    public ValueTask<KvResult<bool>> MoveAsync(
        KvBytes member, KvBytes destination, CancellationToken cancellationToken = default) =>
        _calls.WriteAsync(["SMOVE", Key, destination, member], Flag, cancellationToken);

    /// <summary>Returns whether a member exists.</summary>
    public ValueTask<bool> ContainsAsync(KvBytes member, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["SISMEMBER", Key, member], Flag, cancellationToken);

    /// <summary>Returns the number of members.</summary>
    public ValueTask<long> CountAsync(CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["SCARD", Key], Number, cancellationToken);

    /// <summary>Returns all members.</summary>
    public ValueTask<KvBytes[]> GetAllAsync(CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["SMEMBERS", Key], Values, cancellationToken);

    /// <summary>Enumerates the members page by page.</summary>
    public IAsyncEnumerable<KvBytes> ScanAsync(
        ScanOptions options = default, CancellationToken cancellationToken = default) =>
        _calls.ScanAsync("SSCAN", options, Values, cancellationToken);

    /// <summary>Returns the members that are in this set or any of the others.</summary>
    public ValueTask<KvBytes[]> UnionAsync(
        IEnumerable<KvBytes> otherKeys, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["SUNION", Key, .. otherKeys], Values, cancellationToken);

    /// <summary>Returns the members that are in this set and all of the others.</summary>
    public ValueTask<KvBytes[]> IntersectAsync(
        IEnumerable<KvBytes> otherKeys, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["SINTER", Key, .. otherKeys], Values, cancellationToken);

    /// <summary>Returns the members that are in this set and none of the others.</summary>
    public ValueTask<KvBytes[]> ExceptAsync(
        IEnumerable<KvBytes> otherKeys, CancellationToken cancellationToken = default) =>
        _calls.ReadAsync(["SDIFF", Key, .. otherKeys], Values, cancellationToken);
}
