namespace ShardStore.Engine.Tests;

public sealed class DatabaseTests
{
    private static readonly string s_pairs = string.Join(' ', Enumerable.Range(0, 2000).Select(i => $"{i} value{i}"));

    private readonly Replicas _shard = new();

    [Theory]
    [InlineData("set k", "v")]
    [InlineData("rpush k", null)]
    [InlineData("sadd k", null)]
    [InlineData("hset k", null)]
    [InlineData("zadd k", null)]
    [InlineData("xadd k 1", null)]
    [InlineData("json.set k $", "[1]")]
    [InlineData("bf.madd k", null)]
    public void A_value_is_copied_moved_and_flushed_with_all_its_records(string command, string? value)
    {
        In(1, "set k bystander");
        var bytesBefore = _shard.Leader.Store.LiveBytes;
        In(2, $"{command} {value ?? s_pairs}", "pexpire k 5000", "hpexpire k 4000 fields 1 7");
        var content = In(2, "dump k", "pttl k");
        var addedBytes = _shard.Leader.Store.LiveBytes - bytesBefore;
        // The keys of the pages are not counted.
        Assert.InRange(_shard.Leader.Store.MeasureDatabases()![2], 0.95 * addedBytes, addedBytes);

        Assert.Equal([":0", ":1", ":1", ":0"], In(2, "move k 1", "copy k k db 0", "move k 49", "dbsize"));
        Assert.Equal(0, _shard.Leader.Store.MeasureDatabases()![2]);

        foreach (var database in (int[])[0, 49])
        {
            Assert.Equal(content, In(database, "dump k", "pttl k"));
            In(database, "flushdb");
            ExpireAfter(0);
        }
        Assert.Equal(bytesBefore, _shard.Leader.Store.LiveBytes);
    }

    [Fact]
    public void Keys_and_fields_expire_in_the_database_that_they_have_reached()
    {
        In(3, "set s 1", "hset h f 1");
        In(0, "set s 1 px 10", "hset h f 1", "hpexpire h 10 fields 1 f", "move s 1", "move h 1", "swapdb 1 2");
        Assert.Equal(2, _shard.Leader.Store.CountOf(2).Keys);

        ExpireAfter(10);

        Assert.Equal([0, 0, 0, 2], Enumerable.Range(0, 4).Select(each => _shard.Leader.Store.CountOf(each).Keys));
    }

    [Theory]
    [InlineData(0, "flushdb", ":0 :1")]
    [InlineData(1, "flushdb", ":0 :0")]
    [InlineData(0, "swapdb 0 1", ":1 :0")]
    public void An_unconfirmed_pop_follows_its_database(int database, string command, string lengths)
    {
        In(1, "rpush k a", "shardstore.deliver 7 brpop k 0");
        In(database, command);

        ExpireAfter(Deliveries.TimeoutMs);

        Assert.Equal(lengths, $"{In(0, "llen k")[0]} {In(1, "llen k")[0]}");
    }

    [Fact]
    public void A_swap_ends_a_watch_although_both_keys_had_the_same_version()
    {
        In(0, "shardstore.exec 0 3 3 set k a 2 shardstore.select 1 3 set k b");
        var exec = $"shardstore.exec 1 k {new KeyVersion(1, _shard.Leader.VersionAt(1)).Argument} 0";

        Assert.Equal(["*0", "+OK", "*0", "+OK", "*-1"], In(5, exec, "swapdb 5 6", exec, "swapdb 0 1", exec));
    }

    [Fact]
    public void A_swap_changes_the_content_hash_although_it_rewrites_no_key()
    {
        In(0, "swapdb 1 2");
        var before = _shard.Leader.Store.ContentHash;

        In(0, "swapdb 1 2");

        Assert.NotEqual(before, _shard.Leader.Store.ContentHash);
    }

    [Fact]
    public void Entries_of_the_previous_release_stay_in_database_0()
    {
        In(1, "set k 1");

        Assert.Equal("-ERR syntax error", _shard.WriteAt(CommandLevel.Release12, "copy k n db 1"));
        Assert.Equal("+OK", _shard.WriteAt(CommandLevel.Release12, "flushdb"));
        Assert.Equal([":1"], In(1, "dbsize"));
    }

    private string[] In(int database, params string[] lines)
    {
        var requests = lines.Select(line => Replicas.Request(line)).ToList();
        requests.ForEach(request => request.Database = database);
        var replies = _shard.Write(requests);
        Assert.True(_shard.AreEqual);
        return replies;
    }

    private void ExpireAfter(long delayMs)
    {
        _shard.NowMs += delayMs;
        Assert.Contains(false, Enumerable.Range(0, 100).Select(_ => _shard.Expire()));
        Assert.True(_shard.AreEqual);
    }
}
