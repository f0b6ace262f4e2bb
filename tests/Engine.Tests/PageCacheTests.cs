using System.Text;
using ShardStore.Tests.Fakes;

namespace ShardStore.Engine.Tests;

/// <summary>The leader and a reader share a cache, as on one event loop. The follower has none.</summary>
public sealed class PageCacheTests
{
    private readonly Replicas _shard = new();

    public PageCacheTests()
    {
        var numbers = Enumerable.Range(0, 20_000).SelectMany(number => new object[] { number, number }).ToArray();
        foreach (var line in (string[])["hset h", "zadd z", "rpush l"])
            _shard.Call([.. line.Split(' '), .. numbers]);
    }

    private PageCache Pages => _shard.Leader.Pages!;

    private long TouchedBytes => ((DictionaryStore)_shard.Leader.Store).TouchedBytes;

    [Theory]
    [InlineData("hget h 7")]
    [InlineData("zrank z 7")]
    [InlineData("lindex l -1")]
    public void A_repeated_read_needs_only_the_head(string line)
    {
        var head = Cost(() => _shard.Read($"type {line.Split(' ')[1]}"));

        Assert.True(Cost(() => Read(line)) > head);
        Read(line);
        Assert.Equal(head, Cost(() => Read(line)));
    }

    [Fact]
    public void The_pages_of_an_unconfirmed_read_are_not_used()
    {
        var first = Cost(() => Read("hget h 7"));
        Read("hget h 7", isConfirmed: false);

        Assert.Equal(first, Cost(() => Read("hget h 7")));
    }

    [Fact]
    public void A_transaction_that_is_rolled_back_and_repeated_leaves_no_page_behind()
    {
        Read("hget h 7");
        _shard.Call("shardstore.exec", 0, 3, 4, "hincrby", "h", 7, 1, 2, "hgetall", "h", 4, "hincrby", "h", 7, 1);

        Assert.Equal("$1\r\n9", Read("hget h 7"));
        Assert.True(_shard.AreEqual);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Random_commands_agree_with_a_replica_without_a_cache(int seed)
    {
        string[] writes =
        [
            "hincrby h # 1", "hdel h #", "hset h # #", "zincrby z # #", "zrem z #", "zpopmin z 9", "lpush l # # #",
            "rpop l 9", "lmove l l left right", "lset l # #", "swapdb 0 0", "expire h 1000",
        ];
        string[] reads = ["hget h #", "zrank z #", "zrange z 0 5", "lindex l #", "lrange l -5 -1"];
        var random = new Random(seed);
        for (var round = 0; round < 3_000; round++)
        {
            // Without a time limit, an entry is applied as in the background, where the cache does not see it.
            _shard.IsOutOfTime = random.Next(10) == 0 ? null : () => false;
            _shard.Write([.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => Pick(writes))]);
            for (var i = random.Next(4); i > 0 && Pick(reads) is var line; i--)
                Assert.Equal(_shard.Read(line), Read(line, isConfirmed: random.Next(10) > 0));
        }
        Assert.True(_shard.AreEqual);

        string Pick(string[] lines) => string.Join(' ', lines[random.Next(lines.Length)].Split(' ')
            .Select(word => word == "#" ? $"{random.Next(random.Next(2) == 0 ? 50 : 20_000)}" : word));
    }

    private long Cost(Action action)
    {
        var before = TouchedBytes;
        action();
        return TouchedBytes - before;
    }

    private string Read(string line, bool isConfirmed = true)
    {
        var (read, keys) = (Replicas.Request(line), new KeyReader(_shard.Leader.Store) { Pages = Pages });
        Pages.Begin();
        CommandExecutor.Read(read, new ReadContext(keys), _shard.NowMs, _shard.NowMs);
        if (isConfirmed)
            Pages.Confirm();
        return Encoding.Latin1.GetString(read.Reply.Written).TrimEnd();
    }
}
