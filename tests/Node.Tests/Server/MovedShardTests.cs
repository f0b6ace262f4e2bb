using ShardStore.Node.Shards.Requests;
using ShardStore.Node.Tests.Commands;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Server;

public sealed class MovedShardTests
{
    [Fact]
    public async Task A_command_for_all_shards_follows_their_moves_and_splits()
    {
        var router = new HoldingRouter();
        await using var cluster = LocalCluster.Start(shardCount: 2, router: router);
        using var client = await RespClient.ConnectAsync(cluster.Port);
        var answer = Task.Run(() => client.Call("DBSIZE"));
        Answer(shard: 1, keys: 3);
        router.Take().Fail(new RequestOutcome.Replaced([new(3, 8192, 9999), new(4, 10_000, 16_383)]));
        Answer(shard: 3, keys: 1);
        Answer(shard: 4, keys: 3);
        Assert.Equal(":7", await answer);

        void Answer(int shard, int keys)
        {
            var request = router.Take();
            Assert.Equal((shard, true), (request.ShardId, request.Options.FollowsMoves));
            request.Reply.WriteInteger(keys);
            request.Complete();
        }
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
