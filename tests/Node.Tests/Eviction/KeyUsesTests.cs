using System.Text;
using ShardStore.Node.Hosting;
using ShardStore.Resp;
using ShardStore.Tests;
using ShardStore.Tests.Redis;
using static ShardStore.Node.Tests.Eviction.CacheNodes;

namespace ShardStore.Node.Tests.Eviction;

[Trait("Category", Categories.Slow)]
public sealed class KeyUsesTests
{
    /// <summary>A command that creates the key, and commands that use it.</summary>
    private static readonly (string Create, string Use)[] s_uses =
    [
        ("set ~ v", "get ~"), ("set ~ v", "mget a b ~ c"), ("set ~ v", "touch ~"), ("set ~ v", "dump ~"),
        ("set ~ v", "getex ~"), ("set ~ v", "set ~ w nx get"), ("set ~ v", "copy ~ {~}2"),
        ("set ~ v", "bitop not {~}2 ~"), ("set ~ v", "bitfield ~ get u8 0"), ("set ~ v", "multi;get ~;exec"),
        ("set ~ v", "multi;get ~;set {~}2 v;exec"), ("set ~ v", "shardstore.once 1 1 1 copy ~ {~}2"),
        ("set ~ v", "eval \"return redis.call('get', KEYS[1])\" 1 ~"),
        ("set ~ v", "eval_ro \"return redis.call('get', '~')\" 1 {~}2"),
        ("set ~ v", "client no-touch on;multi;touch ~;exec;client no-touch off"),
        ("hset ~ f v", "hget ~ f"), ("hset ~ f v", "hscan ~ 0"), ("rpush ~ 1", "lrange ~ 0 -1"),
        ("rpush ~ 1", "sort ~"), ("rpush ~ 1", "sort_ro ~"), ("sadd ~ m", "sinter ~ {~}2"),
        ("sadd ~ m", "sunionstore {~}2 ~"), ("zadd ~ 1 m", "zrangestore {~}2 ~ 0 -1"), ("pfadd ~ m", "pfcount ~"),
        ("geoadd ~ 1 1 m", "georadius ~ 1 1 5 km"), ("xadd ~ * f v", "xread block 1000 streams ~ 0"),
    ];

    private static readonly string[] s_others =
    [
        "exists ~", "ttl ~", "type ~", "object encoding ~", "memory usage ~", "eval \"return 1\" 1 ~",
        "client no-touch on;get ~;eval \"return redis.call('get', '~')\" 1 ~;client no-touch off",
    ];

    [Fact]
    public async Task Every_read_counts_on_the_leader_whichever_node_receives_it()
    {
        await using var nodes = await StartAsync(count: 2, shards: 2);
        using var writer = await ConnectAsync(nodes.All[0]);
        await nodes.CountUsesAsync(writer);
        var cases = s_uses.Select(use => (use.Create, use.Use, Counts: true))
            .Concat(s_others.Select(use => (Create: "set ~ v", Use: use, Counts: false))).ToArray();
        foreach (var node in nodes.All)
        {
            using var client = await ConnectAsync(node);
            var keys = cases.Select((_, i) => $"{node.Options.Id}k{i}").ToArray();
            writer.Pipeline(cases.Select((each, i) => each.Create.Replace("~", keys[i], StringComparison.Ordinal)));
            await Waiting.UntilAsync(
                () => nodes.All.All(each => keys.All(key => IsIdle(each, key))), Deadline, () => "a write is missing");
            foreach (var ((_, use, counts), key) in cases.Zip(keys))
            {
                var before = UsesOf(LeaderOf(nodes, key), key);
                var lines = use.Replace("~", key, StringComparison.Ordinal)
                    .Replace("once 1", $"once {node.Identity.Number}", StringComparison.Ordinal).Split(';');
                Assert.DoesNotContain(lines.Select(client.Call).ToArray(), reply => reply[0] == '-');
                Assert.Equal((use, counts), (use, UsesOf(LeaderOf(nodes, key), key) > before));
            }
        }
        await ReadFromFollowerAsync(nodes, "n1k0");
    }

    private static async Task ReadFromFollowerAsync(CacheNodes nodes, string key)
    {
        var leader = LeaderOf(nodes, key);
        using var client = await RespClient.ConnectAsync(nodes.All.First(node => node != leader).Resp.EndPoint);
        var before = UsesOf(leader, key);
        Assert.Equal(["+OK", "\"v\"", "\"v\""], client.Pipeline("readonly", $"get {key}", $"get {key}"));
        await Waiting.UntilAsync(
            () => UsesOf(leader, key) == before + 2, Deadline, () => $"{UsesOf(leader, key) - before} uses");
    }

    private static bool IsIdle(NodeRuntime node, string key) =>
        node.Core.Eviction.Accesses.Find(0, Encoding.ASCII.GetBytes(key))?.IdleMs > 0;

    private static NodeRuntime LeaderOf(CacheNodes nodes, string key) => nodes.All.First(node =>
        node.Identity.Number == nodes.All[0].Core.Routing.Map
            .ShardOfSlot(HashSlot.Of(Encoding.ASCII.GetBytes(key)))!.LeaderNode);
}
