using System.Text;
using ShardStore.Node.Tests.Commands;

namespace ShardStore.Node.Tests.Server;

public sealed class AbortedTransactionTests
{
    [Theory]
    [InlineData("config set maxmemory-policy allkeys-lru", "config get maxmemory-policy")]
    [InlineData("client setname owner", "client getname")]
    [InlineData("client tracking on", "client getredir")]
    [InlineData("hello 3", "config get maxmemory")]
    [InlineData("script load \"return 1\"", "script exists e0e1f9fabfc9d4800c877a703b823ac0578ff8db")]
    public async Task A_local_command_takes_effect_only_if_the_watches_hold(string command, string probe)
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        var before = client.Call(probe);
        Assert.Equal(
            ["nil", before], client.Pipeline("watch k", "set k 1", "multi", command, "incr k", "exec", probe)[^2..]);
        var replies = client.Pipeline("watch k", "multi", command, "incr k", "exec", probe);
        Assert.EndsWith(", :2]", replies[^2], StringComparison.Ordinal);
        Assert.NotEqual(before, replies[^1]);
    }

    [Theory]
    [InlineData("client setname owner", "client getname")]
    [InlineData("config set maxmemory-policy allkeys-lru", "config get maxmemory-policy")]
    [InlineData("config set maxmemory-policy allkeys-lru;client no-touch on", "config get maxmemory-policy")]
    [InlineData("client tracking on", "client getredir")]
    [InlineData("client setname owner;hello 3", "client getname")]
    [InlineData("hello 3", "config get maxmemory")]
    public async Task A_transaction_that_its_shard_refuses_changes_nothing(string commands, string probe)
    {
        var router = new HoldingRouter();
        await using var cluster = LocalCluster.Start(router: router);
        using var client = await cluster.ConnectAsync();
        var before = client.Pipeline([probe, "multi", .. commands.Split(';'), "set k 1"])[0];
        client.SendRaw($"exec\r\n{probe}\r\n");
        router.Take().Fail("OOM the shard is full");
        Assert.StartsWith("-EXECABORT", client.Read(), StringComparison.Ordinal);
        Assert.Equal(before, client.Read());
    }

    [Theory]
    [InlineData(2, "[\"f\", \"v\"]")]
    [InlineData(3, "{\"f\": \"v\"}")]
    public async Task The_replies_of_local_commands_keep_their_places(int protocol, string hash)
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        client.Pipeline($"hello {protocol}", "hset {k}h f v", "set {k}s \"*2\\r\\n\"");
        Assert.Equal(
            $"[nil, {hash}, +OK, [\"*2\r\n\", nil], +PONG, \"a\", +OK, :1, \"b\", nil]",
            client.Pipeline(
                "watch k", "multi", "client getname", "hgetall {k}h", "client setname a", "mget {k}s k", "ping",
                "client getname", "client setname b", "exists {k}h", "client getname", "lpop k 2", "exec")[^1]);
    }

    [Fact]
    public async Task Reads_after_a_deferred_start_of_tracking_are_invalidated()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        var replies = client.Pipeline("hello 3", "watch k", "multi", "client tracking on", "get k", "exec");
        Assert.Equal("[+OK, nil]", replies[^1]);
        Assert.Equal(">[\"invalidate\", nil]", client.Read());
    }

    [Fact]
    public async Task A_key_that_is_watched_again_counts_once_and_keeps_its_first_version()
    {
        await using var cluster = LocalCluster.Start();
        using var client = await cluster.ConnectAsync();
        Assert.Equal("+OK", client.Call(Watch(0, 40_000)));
        client.Call("set {k}7 new");
        Assert.Equal("+OK", client.Call(Watch(0, 40_000)));
        Assert.Equal("-ERR at most 65536 keys can be watched", client.Call(Watch(40_000, 30_000)));
        Assert.Equal("+OK", client.Call(Watch(65_000, 100)));
        Assert.Equal("nil", client.Pipeline("multi", "ping", "exec")[^1]);
    }

    private static byte[][] Watch(int first, int count) =>
        [[.. "watch"u8], .. Enumerable.Range(first, count).Select(key => Encoding.ASCII.GetBytes($"{{k}}{key}"))];
}
