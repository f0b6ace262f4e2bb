using System.Text;

namespace ShardStore.Engine.Tests;

/// <summary>What happens to the pages of a collection. In these tests the leader runs commands on the write buffer and
/// within a budget, and the follower without either.</summary>
public sealed class CollectionLifecycleTests
{
    private readonly Replicas _shard = new();

    [Theory]
    [InlineData("del {k}")]
    [InlineData("set {k} text")]
    [InlineData("set other text", "rename other {k}")]
    [InlineData("rename {k} other")]
    [InlineData("rename {k} {k}2")]
    [InlineData("copy {k} other", "copy other {k} replace")]
    [InlineData("sadd other a", "sunionstore {k} other")]
    [InlineData("sinterstore {k} none")]
    [InlineData("bitop or {k} none")]
    [InlineData("pexpire {k} 1", "persist none", "rpush {k} a")]
    [InlineData("pexpire {k} 1")]
    [InlineData("hexpire {k} 100000 fields 1 m1", "rename {k} {k}2", "copy {k}2 other")]
    [InlineData("flushall")]
    public void No_record_outlives_its_key(params string[] lines)
    {
        Fill("hset {k}", 2_000);
        foreach (var line in lines)
        {
            Assert.NotEqual('-', _shard.Write(line)[0][0]);
            _shard.NowMs += 10;
        }
        Reclaim();
        _shard.Write("del {k} {k}2 other");
        Reclaim();

        Assert.Equal(0, _shard.Leader.Store.LiveBytes);
        Assert.True(_shard.AreEqual);
    }

    [Fact]
    public void A_large_collection_is_deleted_in_steps_that_spare_its_successor()
    {
        Fill("rpush k", 60_000);
        var bytes = _shard.Leader.Store.LiveBytes;
        _shard.Write("del k");
        Assert.InRange(_shard.Leader.Store.LiveBytes, bytes - 2_000, bytes);
        Fill("rpush k", 1_000);

        Assert.InRange(Reclaim(), 3, 6);
        Assert.Equal("$4\r\nm999", _shard.Read("lindex k -2"));
        Assert.InRange(_shard.Leader.Store.LiveBytes, 10_000, 15_000);
    }

    [Fact]
    public void A_transaction_can_delete_a_collection_and_create_it_again()
    {
        var (first, second) = (new string('a', 3_000), new string('b', 3_000));
        _shard.Write($"shardstore.exec 0 3 3 rpush k {first} 2 del k 3 rpush k {second}");
        Reclaim();

        Assert.EndsWith(second, _shard.Read("lindex k 0"));
    }

    [Fact]
    public void A_transaction_sees_its_own_writes_in_commands_on_the_whole_shard() => Script.Run(
        """
        mset a 1 b 1 -> +OK
        shardstore.exec 0 4 2 del a 3 sadd c x 1 dbsize 2 keys * -> [:1, :1, :2, ["b", "c"]]
        shardstore.exec 0 5 3 sadd e x 1 flushall 3 sadd d x 1 dbsize 2 keys * -> [:1, +OK, :1, :1, ["d"]]
        exists b c d e -> :1
        """);

    [Fact]
    public void A_command_that_exceeds_its_budget_takes_effect_and_notifies_once()
    {
        Fill("sadd big", 20_000);
        var events = new RecordedEvents();
        _shard.Leader.Events = events;

        var replies = _shard.Write(
            "rpush log a", "shardstore.exec 0 2 3 rpush log b 3 sunionstore copy big", "sintercard 2 big copy");

        Assert.Equal([":1", "*2\r\n:2\r\n:40000", ":40000"], replies);
        Assert.Equal(["rpush log", "rpush log", "sunionstore copy"], events);
        Assert.False(_shard.Leader.Read(Replicas.Request("smembers big"), _shard.NowMs, isOnLoop: true));
        Assert.True(_shard.AreEqual);
    }

    [Fact]
    public void A_scan_returns_every_lasting_member_once_while_others_come_and_go()
    {
        Fill("sadd k", 1_000);
        var (cursor, seen) = ("0", new List<string>());
        do
        {
            var lines = _shard.Read($"sscan k {cursor} match m* count 20").Split("\r\n");
            seen.AddRange(lines.Where(line => line[0] == 'm'));
            _shard.Write($"sadd k new{cursor = lines[2]}", $"srem k {seen.Count}");
        }
        while (cursor != "0");

        Assert.Equal(Enumerable.Range(0, 1_000).Select(i => $"m{i}").Order(), seen.Order());
    }

    [Fact]
    public void A_repeated_pop_returns_its_large_element_again()
    {
        var element = new string('e', 50_000);
        _shard.Write($"rpush k {element} next");

        Assert.All(_shard.Write("shardstore.once 1 1 1 lpop k", "shardstore.once 1 1 1 lpop k"),
            reply => Assert.EndsWith(element, reply));
    }

    [Fact]
    public void A_collection_is_one_record_until_it_exceeds_two_kibibytes()
    {
        var element = new string('e', 98);
        for (var i = 0; i < 20; i++)
            _shard.Write($"rpush k {element}");
        Assert.EndsWith("listpack", _shard.Read("object encoding k"));

        _shard.Write($"rpush k {element}");

        Assert.EndsWith("quicklist", _shard.Read("object encoding k"));
    }

    /// <summary>Replicas of different releases must store the same bytes. Change this hash only together with the
    /// command level.</summary>
    [Fact]
    public void The_layout_of_pages_is_stable()
    {
        Fill("hset h", 5_000);
        Fill("sadd s", 5_000);
        Fill("lpush l", 5_000);
        _shard.Write("zunionstore z 1 s", "spop s 7000", "ltrim l 100 -3000", "zremrangebyrank z 2000 8000",
            "hexpire h 10 fields 1 m7", "linsert l before m3000 x", "copy h gone", "del gone");

        Assert.Equal(9405074833257723938UL, _shard.Leader.Store.ContentHash);
        Assert.True(_shard.AreEqual);
    }

    private void Fill(string command, int pairs)
    {
        foreach (var chunk in Enumerable.Range(0, pairs).Chunk(1_000))
            _shard.Write($"{command} {string.Join(' ', chunk.Select(i => $"m{i} {i}"))}");
    }

    private int Reclaim() => Enumerable.Range(0, 100).First(_ => !_shard.Expire());

    private sealed class RecordedEvents : List<string>, IKeyEvents
    {
        public bool Wants(KeyEventKinds kinds) => (kinds & (KeyEventKinds.List | KeyEventKinds.Set)) != 0;

        public void Notify(int database, KeyEventKinds kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key) =>
            Add($"{Encoding.ASCII.GetString(name)} {Encoding.ASCII.GetString(key)}");

        public void NotifyExpired(int database, ReadOnlySpan<byte> key) =>
            Notify(database, KeyEventKinds.Expired, "expired"u8, key);
    }
}
