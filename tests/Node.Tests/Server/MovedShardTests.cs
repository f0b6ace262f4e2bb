using ShardStore.Node.Tests.Commands;

namespace ShardStore.Node.Tests.Server;

[Trait("Category", "Timing")]
public sealed class MovedShardTests
{
    [Fact]
    public async Task A_shard_that_has_moved_meanwhile_is_asked_at_its_new_leader()
    {
        var router = new HoldingRouter();
        await using var cluster = LocalCluster.Start(shardCount: 2, router: router);
        using var client = await RespClient.ConnectAsync(cluster.Port);
        var answer = Task.Run(() => client.Call("DBSIZE"));
        foreach (var reply in new[] { ":3\r\n"u8.ToArray(), "-MOVED 8192 127.0.0.1:7002\r\n"u8.ToArray() })
        {
            var request = router.Take();
            request.Reply.WriteRaw(reply);
            request.Complete();
        }
        var moved = router.TakeElsewhere();
        Assert.Equal("DBSIZE"u8, moved.Arguments[0]);
        moved.Reply.WriteRaw(":4\r\n"u8);
        moved.Complete();
        Assert.Equal(":7", await answer);
    }

    [Theory]
    [InlineData("info", "db0:keys=3,expires=1")]
    [InlineData("dbsize", "-CLUSTERDOWN")]
    public async Task Only_INFO_is_answered_without_a_shard_that_has_lost_its_leader(string command, string expected)
    {
        var router = new HoldingRouter();
        await using var cluster = LocalCluster.Start(shardCount: 2, router: router);
        using var client = await RespClient.ConnectAsync(cluster.Port);
        client.SendRaw(command + "\n");

        var counted = router.Take();
        counted.Reply.WriteRaw(command == "info" ? "*2\r\n:3\r\n:1\r\n"u8 : ":3\r\n"u8);
        counted.Complete();
        router.Take().Fail("CLUSTERDOWN shard 2 has no leader");

        Assert.Contains(expected, client.Read());
    }
}
