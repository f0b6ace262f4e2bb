using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation.Clients;

/// <summary>One command, or the commands of a transaction.</summary>
/// <param name="Lines">What is sent.</param>
/// <param name="ReadKeys">The keys whose values the reply begins with.</param>
/// <param name="Writes">What is written after those are read.</param>
internal sealed record PipelineCommand(string[][] Lines, string[] ReadKeys, params KeyValue[] Writes)
{
    public string Name => Lines.Length > 1 ? "EXEC" : Lines[0][0];
}

/// <summary>Draws commands for keys that all pipelining clients share. Each of two hash tags has two strings, a string
/// with a TTL and a list.</summary>
internal sealed class PipelineCommands(SimulatedWorld world)
{
    private const string Get = "return redis.call('get', KEYS[1])";

    private const string Exchange =
        "local old = redis.call('get', KEYS[1]) redis.call('set', KEYS[2], ARGV[1]) return old";

    private int _lastValue;

    public string[] Tags { get; } =
        [$"{{{(char)('a' + world.Random.Next(13))}}}", $"{{{(char)('n' + world.Random.Next(13))}}}"];

    public static string[] StringsOf(string tag) => [tag + "a", tag + "b", tag + "ttl"];

    public static string TagOf(string key) => key[..3];

    /// <summary>The key can expire or be evicted at any time, so its absence proves nothing.</summary>
    public static bool IsVolatile(string key) => key.EndsWith("ttl", StringComparison.Ordinal);

    /// <summary>An element counts as a key of its own, which the push writes and the pop reads.</summary>
    public static KeyValue Element(string list, string value) => new($"{list}/{value}", value);

    public static PipelineCommand ReadAll(params string[] keys) => new([["MGET", .. keys]], keys);

    public PipelineCommand Read(string tag, bool maySpanShards)
    {
        var (key, other) = TwoKeys(tag);
        return world.Random.Next(100) switch
        {
            < 33 => new([["GET", key]], [key]),
            < 45 => new([["EVAL_RO", Get, "1", key]], [key]),
            < 65 => ReadAll(key, other),
            < 82 => ReadAll(StringsOf(tag)),
            < 92 => ReadAll(key, maySpanShards ? OtherTag(tag) + "a" : other),
            _ => new([["GET", key], ["GET", other]], [key, other]),
        };
    }

    public PipelineCommand Write(string tag, bool maySpanShards)
    {
        var (key, other) = TwoKeys(tag);
        var (value, list, expiring) = ($"{++_lastValue}", tag + "list", tag + "ttl");
        var sent = world.Chance(0.1) ? value.PadRight(FragileStores.LargeValueBytes) : value;
        var (write, second) = (new KeyValue(key, value), maySpanShards ? OtherTag(tag) + "a" : other);
        return world.Random.Next(100) switch
        {
            < 40 => new([["SET", key, sent]], [], write),
            < 52 => new([["GETSET", key, sent]], [key], write),
            < 62 => new([["MSET", key, sent, second, value]], [], write, new(second, value)),
            < 70 => new([["GET", other], ["SET", key, sent]], [other], write),
            < 78 => new([["EVAL", Exchange, "2", other, key, sent]], [other], write),
            < 88 => new([["PSETEX", expiring, $"{world.Between(1, 200)}", sent]], [], new KeyValue(expiring, value)),
            < 94 => new([["RPUSH", list, value]], [], Element(list, value)),
            _ => new([["BLPOP", list, "0.05"]], [list]),
        };
    }

    public string OtherTag(string tag) => tag == Tags[0] ? Tags[1] : Tags[0];

    private (string Key, string Other) TwoKeys(string tag) =>
        world.Chance(0.7) ? (tag + "a", tag + "b") : (tag + "b", tag + "a");
}
