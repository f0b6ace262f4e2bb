using ShardStore.Resp;
using ShardStore.Tests.Histories;

namespace ShardStore.Simulation.Clients;

/// <summary>The commands behind the operations of <see cref="CollectionModel"/>. Hashes and streams are popped by
/// scripts that read before they write.</summary>
internal static class CollectionCalls
{
    /// <summary>A collection has pages from its third element on.</summary>
    private const int ElementBytes = 800;

    private const string PopField = "local all = redis.call('hkeys', KEYS[1]) table.sort(all) "
        + "if all[1] then redis.call('hdel', KEYS[1], all[1]) end return all[1]";

    /// <summary>An empty stream would continue to exist, unlike the other types.</summary>
    private const string PopEntry = "local first = redis.call('xrange', KEYS[1], '-', '+', 'count', 1)[1] "
        + "if not first then return end redis.call('xdel', KEYS[1], first[1]) "
        + "if redis.call('xlen', KEYS[1]) == 0 then redis.call('del', KEYS[1]) end return first[2]";

    public static readonly string[] Keys = ["h1", "l1", "s1", "x1", "z1"];

    public static bool Covers(Operation operation) =>
        operation.Kind != OperationKind.Delete && Keys.Contains(operation.Key);

    public static string[] Words(Operation operation)
    {
        var (key, element) = (operation.Key, operation.Value?.PadRight(ElementBytes) ?? "");
        return (operation.Kind, key[0]) switch
        {
            (OperationKind.Add, 'h') => ["HSET", key, element, "1"],
            (OperationKind.Add, 'l') => ["RPUSH", key, element],
            (OperationKind.Add, 's') => ["SADD", key, element],
            (OperationKind.Add, 'x') => ["XADD", key, "*", element, "1"],
            (OperationKind.Add, _) => ["ZADD", key, "0", element],
            (OperationKind.Pop, 'h') => ["EVAL", PopField, "1", key],
            (OperationKind.Pop, 'l') => ["LPOP", key],
            (OperationKind.Pop, 's') => ["SPOP", key],
            (OperationKind.Pop, 'x') => ["EVAL", PopEntry, "1", key],
            (OperationKind.Pop, _) => ["ZPOPMIN", key],
            (_, 'h') => ["HKEYS", key],
            (_, 'l') => ["LRANGE", key, "0", "-1"],
            (_, 's') => ["SMEMBERS", key],
            (_, 'x') => ["XRANGE", key, "-", "+"],
            _ => ["ZRANGE", key, "0", "-1"],
        };
    }

    public static string? ResultOf(Operation operation, RespReply reply) =>
        CollectionModel.ValueOf(operation.Key, ElementsOf(reply));

    private static IEnumerable<string> ElementsOf(RespReply reply) =>
        reply.Bytes.Length == ElementBytes ? [reply.Text.TrimEnd()] : reply.Items.ToArray().SelectMany(ElementsOf);
}
