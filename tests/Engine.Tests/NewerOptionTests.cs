namespace ShardStore.Engine.Tests;

/// <summary>What a comparison with Redis cannot show, because it depends on the time or on the command level.</summary>
public sealed class NewerOptionTests
{
    private readonly Replicas _shard = new();

    [Theory]
    [InlineData("set k 1 ifne 2", "-ERR syntax error")]
    [InlineData("bitop one k k", "-ERR syntax error")]
    [InlineData("zunionstore k 1 z aggregate count", "-ERR syntax error")]
    [InlineData("xtrim s maxlen 0 acked", "-ERR syntax error")]
    [InlineData("xreadgroup group g c claim 1 streams s >", "-ERR syntax error")]
    [InlineData("xadd s keepref * f v", "-" + StreamId.Invalid)]
    [InlineData("xadd s idmpauto p * f v", "-" + StreamId.Invalid)]
    [InlineData("xread streams s +", "-" + StreamId.Invalid)]
    public void An_option_fails_as_in_older_releases_until_the_upgrade_is_finalized(string line, string error)
    {
        _shard.Write("xgroup create s g 0 mkstream");
        Assert.Equal(error, _shard.WriteAt(CommandLevel.Release12, line));
        Assert.NotEqual('-', _shard.WriteAt(CommandLevel.Release13, line)[0]);
    }

    [Fact]
    public void A_stream_drops_a_repeated_message_until_it_is_too_old_or_displaced()
    {
        var first = Add("idmp p 1 * f v");
        Assert.Equal(first, Add("idmp p 1 * other fields"));
        Assert.NotEqual(first, Add("idmp q 1 * f v"));
        Assert.Equal(Add("idmpauto p * a 1 b 2"), Add("idmpauto p * b 2 a 1"));
        _shard.NowMs += 101_000;
        Assert.NotEqual(first, Add("idmp p 1 * f v"));
        _shard.Write("xcfgset s idmp-maxsize 2");
        string[] ids = [Add("idmp p 1 * f v"), Add("idmp p 2 * f v"), Add("idmp p 3 * f v")];
        Assert.Equal(ids[1], Add("idmp p 2 * f v"));
        Assert.NotEqual(ids[0], Add("idmp p 1 * f v"));
    }

    [Fact]
    public void Released_entries_are_claimed_first_and_the_others_by_idle_time()
    {
        Array.ForEach(["1 f v", "2 f v", "3 f v", "4 f v", "5 f v"], entry => Add(entry));
        _shard.Write("xgroup create s g 0", "xreadgroup group g c claim 1 streams s >", "xclaim s g c 0 1 idle 50",
            "xclaim s g c 0 2 idle 70", "xclaim s g gone 0 5 idle 90", "xgroup delconsumer s g gone",
            "xnack s g fail ids 1 4");
        _shard.Call("restore", "copy", 0, _shard.Call("dump", "s").Bytes);
        Assert.Equal(_shard.Read("xinfo stream s full"), _shard.Read("xinfo stream copy full"));
        var replies = _shard.Write(
            "xreadgroup group g d claim 10 streams s >", "xreadgroup group g d claim 10 streams copy >");
        Assert.All(replies, reply =>
            Assert.Equal(["4-0", "2-0", "1-0"], reply.Split("\r\n").Where(line => line.Contains('-'))));
    }

    private string Add(string arguments) => _shard.Write($"xadd s {arguments}")[0];
}
