using System.Text;
using ShardStore.Tests.Fakes;
using ShardStore.Tests.Redis;

namespace ShardStore.Engine.Tests;

/// <summary>Calls every command on small keys and on large ones, and counts the records and bytes that it reads and
/// writes. The lists name the commands for which that number grows with the key.</summary>
public sealed class CommandCostTests
{
    private const int Small = 1_000;
    private const int Large = 20_000;
    private const int BytesPerElement = 100;

    /// <summary>A head and a HyperLogLog grow too, but only up to a fixed size.</summary>
    private const int BoundedBytes = 16 << 10;

    /// <summary>Redis documents these as linear in the size of the value, or returns all of it.</summary>
    private const string WholeStrings = "bitop copy digest dump get getdel getex getset lcs mget set shardstore.getv";

    /// <summary>The samples of these return, search or remove all elements.</summary>
    private const string WholeCollections = "hgetall hkeys hvals smembers sunion sunionstore sinter sinterstore sdiff "
        + "sdiffstore linsert lrem ltrim sort sort_ro zrangebylex zrevrangebylex zremrangebylex zunion zunionstore "
        + "zinter zinterstore zdiff zdiffstore xrange xrevrange georadius georadius_ro json.get json.mget json.resp "
        + "json.debug|memory json.debug|fields json.debug|depth json.clear json.arrtrim";

    /// <summary>The samples of these return, copy or remove a long element. That of ZADD inserts into the leaf of one,
    /// which splits that leaf.</summary>
    private const string LongElements = "hgetall hscan hvals smembers sscan srandmember sunion sunionstore sinter "
        + "sinterstore sdiff sdiffstore lpop rpop lmpop lmove rpoplpush blpop brpop blmpop blmove brpoplpush sort "
        + "sort_ro zadd zpopmax zscan zrandmember zrangebylex zrevrangebylex zremrangebyrank zrangestore zunion "
        + "zunionstore zinter zinterstore zdiff zdiffstore xrange xrevrange xread xinfo|stream georadius";

    /// <summary>Pages belong to a slot, and the samples rename a key to another one.</summary>
    private const string Renames = "rename renamenx";

    [Fact]
    public void Only_commands_that_need_all_elements_or_bytes_grow_with_their_keys() => AssertGrowing(
        FillWithElements,
        $"{WholeStrings} {Renames} {WholeCollections}");

    /// <summary>A string that was written as a whole is rewritten by its first change, and then has pages.</summary>
    [Fact]
    public void A_long_value_is_touched_only_by_commands_that_need_it() => AssertGrowing(
        FillWithLongValues,
        $"{WholeStrings} {Renames} append bitfield setbit setrange expire expireat pexpire pexpireat move "
        + LongElements);

    [Theory]
    [InlineData("setbit k 4000000000 1")]
    [InlineData("bitfield k set u8 #500000000 1")]
    public void A_distant_bit_costs_one_page(string line)
    {
        var shard = new Replicas();
        shard.Write(line, "setbit k 2000000000 1");

        Assert.Equal((":500000001", ":2"), (shard.Read("strlen k"), shard.Read("bitcount k")));
        Assert.Equal(":2000000000", shard.Read("bitpos k 1"));
        Assert.InRange(((DictionaryStore)shard.Leader.Store).TouchedBytes, 1, 64 << 10);
    }

    [Fact]
    public void A_ttl_that_is_renewed_again_does_not_touch_the_value()
    {
        var shard = new Replicas();
        shard.Call("set", "k", new string('v', 1 << 20), "ex", 100);
        shard.Write("expire k 200");

        Assert.InRange(CostOf(shard, ["expire", "k", "300"]), 1, 2048);
        Assert.InRange(CostOf(shard, ["persist", "k"]), 1, 2048);
    }

    private static void AssertGrowing(Action<Replicas, int> fill, string expected)
    {
        var (small, large) = (Filled(fill, Small), Filled(fill, Large));
        var growing = ShardCommands.Table.WithSubcommands
            .Where(spec => spec is { RunsOnShard: true, IsListed: true, IsScript: false, Keys.Length: > 0 })
            .Where(spec => CommandSamples.ValidCall(spec) is var call
                && CostOf(large, call) > (5 * CostOf(small, call)) + BoundedBytes);

        var differing = growing.Select(spec => spec.Name).ToHashSet();
        differing.SymmetricExceptWith(expected.Split(' '));
        Assert.True(differing.Count == 0, $"These grow, or are listed and do not: {string.Join(' ', differing)}");
    }

    private static Replicas Filled(Action<Replicas, int> fill, int count)
    {
        var shard = new Replicas();
        foreach (var key in "K L H S Q Z X P J B".Split(' '))
            shard.Call([.. CommandSamples.Creating(key, key, "10")!]);
        shard.Call("set", "K", new string('v', count * BytesPerElement));
        fill(shard, count);
        return shard;
    }

    private static void FillWithLongValues(Replicas shard, int count)
    {
        foreach (var line in (string[])["hset H long", "lpush Q", "rpush Q", "sadd S", "zadd Z 99", "xadd X 1-9 f"])
            shard.Call([.. line.Split(' '), new string('v', count * BytesPerElement)]);
    }

    private static void FillWithElements(Replicas shard, int count)
    {
        var numbers = Enumerable.Range(100, count).ToArray();
        shard.Write("append K v", "expire K 1000");
        shard.Call(["hset", "H", .. numbers.SelectMany(number => new object[] { number, number })]);
        shard.Call(["zadd", "Z", .. numbers.SelectMany(number => new object[] { number, number })]);
        foreach (var line in (string[])["sadd S", "rpush Q", "pfadd P", "json.arrappend J $.a"])
            shard.Call([.. line.Split(' '), .. numbers.Cast<object>()]);
        foreach (var chunk in numbers.Chunk(Small))
            shard.Write([.. chunk.Select(number => $"xadd X 1-{number} f v")]);
    }

    /// <summary>The writes stay in a buffer, so every command finds the same keys.</summary>
    private static long CostOf(Replicas shard, string[] words)
    {
        var (store, call) = ((DictionaryStore)shard.Leader.Store, new Invocation());
        foreach (var word in words)
            call.Arguments.Add(word == "PAYLOAD" ? DumpFormat.OfString("10"u8) : Encoding.Latin1.GetBytes(word));
        var (keys, before) = (new Keyspace(store) { Version = uint.MaxValue, NowMs = shard.NowMs }, store.TouchedBytes);
        keys.Buffer.Begin();
        var context = new ShardContext(keys, seed: 0, ShardStateMachine.ValueBytesMax);
        CommandExecutor.Execute(ShardCommands.Table.Resolve(call.Arguments.List)!, context, call.Arguments.List);
        Assert.Null(context.Failure);
        return store.TouchedBytes - before + keys.Buffer.HeldBytes;
    }
}
