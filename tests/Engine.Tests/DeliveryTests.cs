namespace ShardStore.Engine.Tests;

public sealed class DeliveryTests
{
    private readonly Replicas _shard = new();

    [Theory]
    [InlineData("rpush k a b c", "blpop none k 0", 2)]
    [InlineData("rpush k ''", "brpop k 0", 2)]
    [InlineData("rpush k a b c", "blmpop 0 1 k left count 2", 3)]
    [InlineData("rpush k a b c", "blmpop 0 2 none k right count 9", 2)]
    [InlineData("zadd k 0.1 a inf b", "bzpopmin k 0", 2)]
    [InlineData("zadd k 0.1 a inf b", "bzmpop 0 1 k max count 2", 3)]
    public void An_unconfirmed_pop_is_undone_with_its_order_scores_and_ttl(string fill, string pop, int protocol)
    {
        string[] content = [fill[0] == 'z' ? "zrange k 0 -1 withscores" : "lrange k 0 -1", "pexpiretime k"];
        _shard.Write(fill, "expire k 1000");
        var before = _shard.Write(content);

        _shard.Write([Replicas.Request("shardstore.deliver 7 " + pop, protocol)]);
        _shard.NowMs += Deliveries.TimeoutMs - 1;
        Assert.False(_shard.Expire());
        Assert.NotEqual(before, _shard.Write(content));
        _shard.NowMs++;
        Assert.True(_shard.Expire());

        Assert.Equal(before, _shard.Write(content));
        Assert.False(_shard.Expire());
        Assert.True(_shard.AreEqual);
    }

    [Theory]
    [InlineData("shardstore.confirm k 7;shardstore.requeue k 7", ":0")]
    [InlineData("shardstore.requeue k 7;shardstore.requeue k 7", ":1")]
    [InlineData("shardstore.confirm k 8", ":1")]
    [InlineData("flushall", ":0")]
    [InlineData("set k 1", "-WRONGTYPE")]
    public void An_element_returns_at_most_once(string afterThePop, string length)
    {
        _shard.Write(["rpush k a", "shardstore.deliver 7 blpop k 0", .. afterThePop.Split(';')]);

        _shard.NowMs += Deliveries.TimeoutMs;
        _shard.Expire();

        Assert.StartsWith(length, _shard.Read("llen k"));
        _shard.Write("del k");
        Assert.Equal(0, _shard.Leader.Store.LiveBytes);
    }

    [Fact]
    public void An_element_does_not_replace_a_newer_score() => Script.Run(
        """
        zadd z 1 a -> :1
        shardstore.deliver 1 bzpopmin z 0 -> ["z", "a", "1"]
        zadd z 5 a -> :1
        shardstore.requeue z 1 -> +OK
        zscore z a -> "5"
        """);

    [Fact]
    public void Replicas_that_pause_at_different_places_create_the_same_pages()
    {
        var element = new string('x', 5_000);
        for (var i = 0; i < 3; i++)
            _shard.Write($"rpush {{q}}{i} {element}{i}", $"shardstore.deliver {i} blpop {{q}}{i} 0");
        (_shard.NowMs, _shard.IsOutOfTime) = (_shard.NowMs + Deliveries.TimeoutMs, () => true);

        Assert.True(_shard.Expire());

        Assert.All([0, 1, 2], i => Assert.EndsWith(element + i, _shard.Read($"lindex {{q}}{i} 0")));
        Assert.True(_shard.AreEqual);
    }
}
