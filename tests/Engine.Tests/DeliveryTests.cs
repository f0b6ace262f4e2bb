namespace ShardStore.Engine.Tests;

public sealed class DeliveryTests
{
    private readonly Replicas _shard = new();

    [Theory]
    [InlineData("a", "del k", ":0")]
    [InlineData("a b", "unlink k", ":0")]
    [InlineData("a", "delex k", ":0")]
    [InlineData("a b", "pexpire k 1", ":0")]
    [InlineData("a b", "set k 1 px 1", ":0")]
    [InlineData("a", "flushdb", ":0")]
    [InlineData("a", "swapdb 0 1;swapdb 0 1;del k", ":0")]
    [InlineData("a", "del k;rpush k b c;shardstore.deliver 8 blpop k 0", ":2")]
    [InlineData("a b", "shardstore.deliver 8 blpop k 0;shardstore.confirm k 8", ":1")]
    [InlineData("a", "swapdb 0 1;del k;swapdb 0 1", ":1")]
    [InlineData("a", "lpop k;ltrim k 1 0;lrem k 0 a;zrem k a;del other", ":1")]
    [InlineData("a b", "rename k other;del other", ":1")]
    public void An_element_returns_unless_its_key_was_deleted(string elements, string afterThePop, string length)
    {
        _shard.Write([$"rpush k {elements}", "shardstore.deliver 7 blpop k 0", .. afterThePop.Split(';')]);

        foreach (var ms in (long[])[10, Deliveries.TimeoutMs])
        {
            _shard.NowMs += ms;
            _shard.Expire();
        }

        Assert.Equal(length, _shard.Read("llen k"));
        Assert.Empty(Storage.FoundRecords.In(_shard.Leader.Store, Storage.KeySpace.Delivery));
        Assert.True(_shard.AreEqual);
    }

    [Fact]
    public void A_pop_of_the_previous_level_returns_as_it_does_in_the_previous_release()
    {
        _shard.Write("rpush k a");
        _shard.WriteAt(Features.CanceledPops.Level - 1, "shardstore.deliver 7 blpop k 0");

        Assert.Equal(":1", _shard.Write("del k", "shardstore.requeue k 7", "llen k")[^1]);
    }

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
