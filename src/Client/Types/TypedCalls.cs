using ShardStore.Client.Requests;
using ShardStore.Resp;

namespace ShardStore.Client;

/// <summary>Typed access to collections and scripts. Referring to a key sends nothing. As with strings, reads throw
/// <see cref="ClientException"/>, and writes are applied exactly once and return their outcome. A deadline applies to
/// each call, and replaces that of the client's options.</summary>
public static class TypedCalls
{
    /// <summary>Refers to a hash.</summary>
    public static HashKey Hash(this ShardStoreClient client, KvBytes key, TimeSpan? deadline = null) =>
        new(client.CallsOn(key, deadline));

    /// <summary>Refers to a set.</summary>
    public static SetKey Set(this ShardStoreClient client, KvBytes key, TimeSpan? deadline = null) =>
        new(client.CallsOn(key, deadline));

    /// <summary>Refers to a list.</summary>
    public static ListKey List(this ShardStoreClient client, KvBytes key, TimeSpan? deadline = null) =>
        new(client.CallsOn(key, deadline));

    /// <summary>Refers to a sorted set.</summary>
    public static SortedSetKey SortedSet(this ShardStoreClient client, KvBytes key, TimeSpan? deadline = null) =>
        new(client.CallsOn(key, deadline));

    /// <summary>Refers to a stream.</summary>
    public static StreamKey Stream(this ShardStoreClient client, KvBytes key, TimeSpan? deadline = null) =>
        new(client.CallsOn(key, deadline));

    /// <summary>Refers to a change stream in the client's database. One with several partitions needs a number.
    /// </summary>
    public static ChangeStream Changes(this ShardStoreClient client, string name, int? partition = null) =>
        new(client.CallsOn(partition is { } number ? $"changes:{name}:{number}" : $"changes:{name}", deadline: null));

    /// <summary>Refers to a HyperLogLog.</summary>
    public static HyperLogLogKey HyperLogLog(this ShardStoreClient client, KvBytes key, TimeSpan? deadline = null) =>
        new(client.CallsOn(key, deadline));

    /// <summary>Refers to a geospatial index.</summary>
    public static GeoKey Geo(this ShardStoreClient client, KvBytes key, TimeSpan? deadline = null) =>
        new(client.CallsOn(key, deadline));

    /// <summary>Refers to a JSON document.</summary>
    public static JsonKey Json(this ShardStoreClient client, KvBytes key, TimeSpan? deadline = null) =>
        new(client.CallsOn(key, deadline));

    /// <summary>Refers to a Bloom filter.</summary>
    public static BloomFilterKey BloomFilter(this ShardStoreClient client, KvBytes key, TimeSpan? deadline = null) =>
        new(client.CallsOn(key, deadline));

    /// <summary>Runs a Lua script atomically. It needs at least one key, and all on the same shard.</summary>
    public static ValueTask<KvResult<RespReply>> EvaluateAsync(
        this ShardStoreClient client, KvBytes script, IReadOnlyList<KvBytes> keys,
        IEnumerable<KvBytes>? arguments = null, CancellationToken cancellationToken = default) =>
        RunAsync(client, ["EVAL", script], keys, arguments ?? [], cancellationToken);

    /// <summary>Calls a loaded function atomically. It needs at least one key, and all on the same shard.</summary>
    public static ValueTask<KvResult<RespReply>> CallFunctionAsync(
        this ShardStoreClient client, KvBytes name, IReadOnlyList<KvBytes> keys,
        IEnumerable<KvBytes>? arguments = null, CancellationToken cancellationToken = default) =>
        RunAsync(client, ["FCALL", name], keys, arguments ?? [], cancellationToken);

    private static async ValueTask<KvResult<RespReply>> RunAsync(
        ShardStoreClient client, KvBytes[] command, IReadOnlyList<KvBytes> keys, IEnumerable<KvBytes> arguments,
        CancellationToken stop)
    {
        if (keys.Count == 0)
            throw new ArgumentException("a script needs at least one key, which selects its shard", nameof(keys));
        KvBytes[] words = [.. command, KeyCalls.Text(keys.Count), .. keys, .. arguments];
        return await client.CallsOn(keys[0], null).WriteAsync(words, reply => reply, stop).ConfigureAwait(false);
    }
}
