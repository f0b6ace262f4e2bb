using ShardStore.Tests;
using ShardStore.Tests.Fakes;

namespace ShardStore.Engine.Tests;

[Trait("Category", Categories.Slow)]
public sealed class BloomFilterTests(ITestOutputHelper output)
{
    private readonly Replicas _shard = new();

    [Fact]
    public void Commands_reply_as_in_redisbloom() => Script.Run(
        """
        bf.insert k nocreate items a -> -ERR not found
        bf.reserve k 1 10 -> -ERR error rate must be in the range (0.000000, 1.000000)
        bf.reserve k 0.1 10 nonscaling expansion 2 -> -Nonscaling filters cannot expand
        bf.reserve k 1e-9 1000000000 -> -ERR the filter would exceed 2 GiB or 1024 sub-filters
        bf.insert k capacity 2 nonscaling items a b a c d -> [:1, :1, :0, -ERR non scaling filter is full]
        bf.reserve k 0.1 10 -> -ERR item exists
        bf.mexists k a c -> [:1, :0]
        bf.card k -> :2
        bf.info k expansion -> [nil]
        bf.info k error -> "0.01"
        type k -> +MBbloom--
        bf.reserve large 0.000001 300000000 -> +OK
        bf.info large size -> [:1132420232]
        bf.loadchunk other 1 x -> -ERR received bad data
        bf.loadchunk k 99 x -> -ERR invalid offset - no link found
        """);

    /// <summary>With sub-filters of these sizes, RedisBloom takes some of the numbers for duplicates.</summary>
    [Theory]
    [InlineData(100, 11, new[] { 200, 432, 936, 2016, 4320, 9216 }, 4000, 3997)]
    [InlineData(10, 8, new[] { 16, 32, 72, 160 }, 100, 99)]
    public void As_many_items_collide_as_in_redisbloom(int capacity, int hashes, int[] sizes, int items, int expected)
    {
        var (filter, item) = (BloomCommands.Open(new ReadContext(new Keyspace(new DictionaryStore())), "k"u8), 0);
        foreach (var (i, bytes) in sizes.Index())
        {
            filter.Append(new() { Bytes = bytes, Bits = 8 * bytes, Hashes = hashes + i, Capacity = capacity << i });
            while (item < items && filter[i].Count < filter[i].Capacity)
                filter.Add(RdbReader.TextOf(item++));
        }
        Assert.Equal(expected, filter.Sum(layer => layer.Count));
    }

    [Theory]
    [InlineData(0.1, 1000, 2)]
    [InlineData(0.01, 100, 2)]
    [InlineData(0.01, 3000, 2)]
    [InlineData(0.01, 1000, 1)]
    [InlineData(0.001, 100, 2)]
    public void The_error_rate_holds_at_ten_times_the_capacity(double rate, int capacity, int expansion)
    {
        _shard.Call("bf.reserve", "k", rate, capacity, "expansion", expansion);
        CountOf("bf.madd", 0, 10 * capacity);
        Assert.Equal(10 * capacity, CountOf("bf.mexists", 0, 10 * capacity));
        var probes = (int)(300 / rate);
        var measured = (double)CountOf("bf.mexists", 10 * capacity, probes) / probes;
        output.WriteLine($"measured {measured}");
        Assert.InRange(measured, 0, rate);
    }

    [Fact]
    public void A_large_filter_is_changed_by_the_page_and_copied_in_chunks()
    {
        _shard.Write("bf.reserve k 0.01 1000000");
        CountOf("bf.madd", 0, 2000);
        Assert.InRange(_shard.BytesWrittenBy("bf.add k new"), 1, 16_000);
        for (long at = 0; _shard.Call("bf.scandump", "k", at).Items.ToArray() is [{ Integer: > 0 } next, var chunk];)
            Assert.Equal("OK", _shard.Call("bf.loadchunk", "copy", at = next.Integer, chunk.Bytes).Text);
        Assert.Equal("OK", _shard.Call("restore", "k", 0, _shard.Call("dump", "copy").Bytes, "replace").Text);
        Assert.Equal(2000, CountOf("bf.mexists", 0, 4000));
        Assert.True(_shard.AreEqual);
    }

    [Fact]
    public void A_script_gets_booleans_and_numbers_in_resp3() => Assert.Equal(":3", new ScriptedShard().Eval(
        "redis.setresp(3) redis.call('json.set', '{b}doc', '$', '[1]') "
        + "return redis.call('bf.add', '{b}', 'a') == true and redis.call('json.numincrby', '{b}doc', '$[0]', 2)[1]"));

    private long CountOf(string command, int first, int count) => Enumerable.Range(first, count).Chunk(1000)
        .Sum(items => _shard.Call([command, "k", .. items]).Items.ToArray().Sum(reply => reply.Integer));
}
