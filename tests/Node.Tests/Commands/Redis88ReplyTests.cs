namespace ShardStore.Node.Tests.Commands;

/// <summary>The expected texts are those of Redis 8.8.0.</summary>
public sealed class Redis88ReplyTests
{
    [Theory]
    [InlineData("geopos g a", """["13.361389338970184", "38.1155563954963"]""")]
    [InlineData("georadius g 0 0 1 km withcoord", """["2.682209014892578e-6", "1.2673605809254695e-6"]""")]
    [InlineData("xinfo groups s", "\"entries-read\", :1, \"lag\", :0")]
    [InlineData("command info hexpire", "[+write, +fast]")]
    [InlineData("command info fcall_ro", "[+readonly, +noscript")]
    [InlineData("command info eval_ro", "[+@slow, +@scripting]")]
    public async Task A_reply_contains_what_redis_returns(string line, string part)
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        client.Call("geoadd g 13.361389 38.115556 a 0 0 z");
        client.Call("xadd s 1 f v");
        client.Call("xgroup create s g 1 entriesread 2");
        Assert.Contains(part, client.Call(line), StringComparison.Ordinal);
    }
}
