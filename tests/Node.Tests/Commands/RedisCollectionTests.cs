using System.Text;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Commands;

[Trait("Category", Categories.Slow)]
public sealed class RedisCollectionTests
{
    private static readonly string[] s_unordered = ["smembers", "sunion", "sinter", "sdiff", "hkeys", "hvals"];

    /// <summary>Collections drawn from 6 members are one record, those from 80 cross that limit often, and those from
    /// 1,200 have several levels of pages.</summary>
    [ToolTheory(RedisProcess.Path)]
    [InlineData(6, 2)]
    [InlineData(80, 3)]
    [InlineData(1200, 2)]
    public Task Random_commands_get_the_replies_of_a_real_redis(int members, int protocol) => BesideAsync((redis, us) =>
    {
        var seed = TestSeed.Value;
        var script = new CollectionScriptGenerator(new Random(seed), members);
        redis.Call($"hello {protocol}");
        us.Call($"hello {protocol}");
        for (var i = 0; i < 6_000; i++)
            Compare(redis, us, script.Next());
    });

    [ToolTheory(RedisProcess.Path)]
    [InlineData("rpush k {0}", "lrange k 0 -1")]
    [InlineData("sadd k {0}", "smembers k")]
    [InlineData("hset k {0} {0}", "hgetall k")]
    [InlineData("zadd k {1} {0}", "zrange k 0 -1 withscores")]
    public Task Each_side_restores_the_dumps_of_the_other(string add, string read) => BesideAsync((redis, us) =>
    {
        // Each element changes the encoding in Redis, or needs another form in it.
        string[] elements =
        [
            "5", "-4000", "30000", "-8000000", "2000000000", "-9000000000", "text", "", new('a', 64), new('b', 4096),
            new('c', 16378),
        ];
        foreach (var element in elements)
        {
            Compare(redis, us, string.Format(null, add, element, element.Length / 4.0));
            var (expected, theirs, ours) = (Call(redis, read), redis.Call("dump k")[1..^1], us.Call("dump k")[1..^1]);
            Assert.Equal("+OK", Call(redis, ["restore", "k", "0", ours, "replace"]));
            Assert.Equal("+OK", Call(us, ["restore", "k", "0", theirs, "replace"]));
            Assert.Equal((expected, expected), (Call(redis, read), Call(us, read)));
        }
    });

    private static void Compare(RespClient redis, RespClient us, string line)
    {
        // Any key can become a set, whose unsorted order is not specified.
        if (line.Split(' ') is ["sort", var key, "by", "none", ..] && redis.Call($"type {key}") == "+set")
            line = line.Replace("by none", "alpha", StringComparison.Ordinal);
        var (expected, got) = (Call(redis, line), Call(us, line));
        if (RedisProcess.WithShortestScores(line, expected) != RedisProcess.WithShortestScores(line, got))
            Assert.Fail($"{Shorten(line)}\n  redis {Shorten(expected)}\n  ours  {Shorten(got)}");

        static string Shorten(string text) => text.Replace(new string('p', 1500), "p...", StringComparison.Ordinal);
    }

    /// <summary>Sorts the replies whose order is not specified.</summary>
    private static string Call(RespClient client, string line)
    {
        var words = line.Split(' ', line.Contains(" k ", StringComparison.Ordinal)
            ? StringSplitOptions.None : StringSplitOptions.RemoveEmptyEntries);
        var reply = Call(client, words);
        if (reply[0] == '-' || !(s_unordered.Contains(words[0]) || words[0] == "hgetall"))
            return reply;
        var items = reply.Split('"').Where((_, i) => i % 2 == 1).Chunk(words[0] == "hgetall" ? 2 : 1);
        return reply[0] + string.Join(' ', items.Select(item => string.Join('=', item)).Order(StringComparer.Ordinal));
    }

    private static string Call(RespClient client, string[] words) =>
        client.Call([.. words.Select(Encoding.Latin1.GetBytes)]);

    private async Task BesideAsync(Action<RespClient, RespClient> compare)
    {
        using var redis = await RedisProcess.StartAsync();
        await using var cluster = LocalCluster.Start();
        using var theirs = await RespClient.ConnectAsync(redis.Port);
        using var ours = await cluster.ConnectAsync();
        compare(theirs, ours);
        Safety.Check(cluster.Local!.ReplicasAreEqual(), "the replicas differ");
    }
}
