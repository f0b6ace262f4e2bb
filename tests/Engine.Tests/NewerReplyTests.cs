namespace ShardStore.Engine.Tests;

/// <summary>The replies that release 1.4.0 has changed. Entries of release 1.3.0 must keep their effects and replies.
/// </summary>
public sealed class NewerReplyTests
{
    private const string ReadNew = "xreadgroup group g c streams s >";

    private readonly Replicas _shard = new();

    [Fact]
    public void A_consumer_is_seen_by_every_attempt_and_active_only_when_it_receives_entries()
    {
        _shard.Write("xgroup create s g 0 mkstream", ReadNew);
        AssertConsumer(idle: 0, inactive: -1);
        _shard.Write("xadd s 1 f v", ReadNew);
        string[] fruitless =
            [ReadNew, "xreadgroup group g c streams s 1", "xclaim s g c 99999 1", "xautoclaim s g c 99999 0"];
        foreach (var (count, line) in fruitless.Index())
        {
            _shard.NowMs += 1000;
            _shard.Write(line);
            AssertConsumer(idle: 0, inactive: 1000 * (count + 1));
        }
        _shard.NowMs += 1000;
        _shard.Write("xreadgroup group g c SHARDSTORE.RETRY streams s >");
        AssertConsumer(idle: 1000, inactive: 5000);
        _shard.Write("xclaim s g c 0 1");
        AssertConsumer(idle: 0, inactive: 0);
    }

    [Fact]
    public void Entries_of_release_13_store_and_report_no_activity()
    {
        _shard.Write("xgroup create s g 0 mkstream");
        var before = _shard.Leader.Store.ContentHash;
        Older(ReadNew);
        Older("xautoclaim s g c 0 0");
        Assert.Equal(before, _shard.Leader.Store.ContentHash);
        Older("xgroup createconsumer s g c");
        _shard.NowMs += 1000;
        Assert.EndsWith("idle\r\n:1000", Older("xinfo consumers s g"));
        Assert.DoesNotContain("active-time", Older("xinfo stream s full"));
        AssertConsumer(idle: 1000, inactive: 1000);
    }

    /// <summary>The texts are those of Redis 7.4.</summary>
    [Theory]
    [InlineData("0.1", "0.1")]
    [InlineData("-1234567.125", "-1234567.125")]
    [InlineData("1e-6", "0.000001")]
    [InlineData("1.5e-7", "1.5e-7")]
    [InlineData("0.00012345", "1.2345e-4")]
    [InlineData("0.0012345", "0.0012345")]
    [InlineData("1e17", "100000000000000000")]
    [InlineData("5e18", "5e+18")]
    [InlineData("123456789012345678901", "123456789012345680000")]
    [InlineData("-1.7976931348623157e308", "-1.7976931348623157e+308")]
    public void A_score_has_the_fewest_digits(string score, string text) =>
        Assert.EndsWith($"\n{text}", _shard.Write($"zincrby z {score} m")[0]);

    [Theory]
    [InlineData("zincrby z 0.1 m", "0.10000000000000001", "0.1")]
    [InlineData("json.clear j $.a $.b", ":1", "wrong number of arguments for 'json.clear' command")]
    [InlineData("json.del j $.a $.b", ":1", "wrong number of arguments for 'json.del' command")]
    [InlineData("json.arrpop j .a .b", "1", "Couldn't parse as integer")]
    [InlineData("bf.reserve b 0.1 10 surplus", "+OK", "syntax error")]
    [InlineData("object freq j", "a key are not available", "not available across shards")]
    public void A_logged_command_has_the_reply_of_its_level(string line, string older, string newer)
    {
        foreach (var (level, reply) in new[] { (CommandLevel.Release13, older), (CommandLevel.Current, newer) })
        {
            _shard.Write("del z b", """json.set j $ '{"a":[1],"b":[2]}'""");
            Assert.EndsWith(reply, _shard.WriteAt(level, line));
        }
    }

    [Fact]
    public void Entries_of_release_14_keep_their_digits_of_positions_and_their_read_counts()
    {
        _shard.Write("geoadd g 13.361389 38.115556 a", "xadd s 1 f v");
        Assert.EndsWith("38.11555639549629859", _shard.WriteAt(CommandLevel.Release14, "geopos g a"));
        _shard.WriteAt(CommandLevel.Release14, "xgroup create s g 1 entriesread 2");
        Assert.Contains("entries-read\r\n:2", _shard.Read("xinfo groups s"));
    }

    [Theory]
    [InlineData("0.2", "0.2")]
    [InlineData("1e100", "1e+100")]
    [InlineData("0/0", "nan")]
    public void A_double_from_a_script_has_the_text_of_redis_88(string number, string text) =>
        Assert.EndsWith($"\n{text}", new ScriptedShard().Eval($"return {{double = {number}}}"));

    private string Older(string line) => _shard.WriteAt(CommandLevel.Release13, line);

    private void AssertConsumer(long idle, long inactive)
    {
        Assert.EndsWith($"idle\r\n:{idle}\r\n$8\r\ninactive\r\n:{inactive}", _shard.Read("xinfo consumers s g"));
        Assert.True(_shard.AreEqual);
    }
}
