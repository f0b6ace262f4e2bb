using ShardStore.Tests;

namespace ShardStore.Engine.Tests;

/// <summary>The pages of a deleted collection stop counting as data at once, although they are removed later.</summary>
[Trait("Category", Categories.Slow)]
public sealed class AbandonedPagesTests
{
    private static readonly string s_value = new('v', 200);
    private readonly Replicas _shard = new();

    public static TheoryData<string, string> Removals()
    {
        string[] fills = ["hset {k} ~ x", "sadd {k} ~", "rpush {k} ~", "zadd {k} 1 ~", "xadd {k} * f ~"];
        var all = new TheoryData<string, string>();
        foreach (var fill in fills)
            all.Add(fill, "del {k}");
        foreach (var removal in (string[])
            [
                "unlink {k}", "set {k} text", "rename {k}2 {k}", "copy {k}2 {k} replace", "sinterstore {k} none",
                "rename {k} other", "pexpire {k} 1", "pexpireat {k} 1", "flushall", "ltrim {k} 1 0",
                "shardstore.exec 0 2 2 del {k} 1 flushall", "shardstore.exec 0 2 3 copy {k} other 3 del {k} other",
            ])
            all.Add("rpush {k} ~", removal);
        return all;
    }

    [Theory]
    [MemberData(nameof(Removals))]
    public void A_removed_collection_does_not_count_at_any_step(string fill, string removal)
    {
        _shard.Write("set {k}2 text");
        Fill(fill, 2_000);
        var tolerance = _shard.Leader.Store.LiveBytes / 50;
        Assert.Equal(_shard.Leader.Store.LiveBytes, _shard.Leader.Abandoned.OtherBytes);
        Assert.NotEqual('-', _shard.Write(removal)[0][0]);
        _shard.NowMs += 10;
        if (removal == "pexpire {k} 1")
            _shard.Expire();

        List<long> counted = [];
        do
            counted.AddRange(_shard.Leader.Abandoned.OtherBytes, _shard.Follower.Abandoned.OtherBytes);
        while (_shard.Expire());

        var live = _shard.Leader.Store.LiveBytes;
        Assert.All(counted, bytes => Assert.InRange(bytes, live - tolerance, live + tolerance));
        Assert.Equal((live, 0), (counted[^1], _shard.Leader.Abandoned.Bytes));
    }

    [Fact]
    public void An_evicted_collection_does_not_count()
    {
        Fill("sadd k ~", 2_000);
        var version = _shard.Read("shardstore.versions k").Split(':')[1];

        Assert.Equal(":1", _shard.Write($"shardstore.evict k {version}")[0]);
        Assert.InRange(_shard.Follower.Abandoned.OtherBytes, 0, _shard.Follower.Store.LiveBytes / 50);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(300)]
    [InlineData(100_000)]
    public void The_pages_of_a_reopened_store_are_measured_while_they_are_deleted(int pagesPerSlice)
    {
        Fill("rpush kept ~", 100);
        var live = _shard.Leader.Store.LiveBytes;
        Fill("rpush a ~", 6_000);
        Fill("zadd b 1 ~", 1_000);
        _shard.Write("del a b");
        _shard.Expire();
        _shard.RestartFollower();
        var pages = _shard.Follower.Abandoned;
        Assert.False(pages.IsMeasured);

        do
        {
            pages.Measure(pagesPerSlice);
            Assert.Equal(pages.IsMeasured ? live : 0, pages.OtherBytes);
        }
        while (_shard.Expire());

        Assert.Equal((true, live, 0), (pages.IsMeasured, pages.OtherBytes, pages.Bytes));
    }

    [Fact]
    public void An_entry_deletes_more_pages_of_a_larger_backlog()
    {
        var element = new string('e', 16 << 10);
        _shard.Write([.. Enumerable.Repeat($"rpush k {element}", 4_000)]);
        _shard.Write("del k");
        var before = _shard.Leader.Store.LiveBytes;

        _shard.Expire(keysMax: 4_000);

        Assert.InRange((before - _shard.Leader.Store.LiveBytes) / element.Length, 900, 1_100);
        Assert.True(_shard.AreEqual);
    }

    private void Fill(string command, int count)
    {
        foreach (var chunk in Enumerable.Range(0, count).Chunk(500))
            _shard.Write([.. chunk.Select(i => command.Replace("~", $"{i}{s_value}", StringComparison.Ordinal))]);
    }
}
