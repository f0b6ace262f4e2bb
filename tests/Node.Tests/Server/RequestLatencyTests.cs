using ShardStore.Node.Tests.Commands;

namespace ShardStore.Node.Tests.Server;

public sealed class RequestLatencyTests
{
    [Fact]
    public async Task Latency_includes_the_wait_behind_commands_that_arrived_at_the_same_time()
    {
        var router = new HoldingRouter();
        await using var cluster = LocalCluster.Start(router: router);
        using var client = await cluster.ConnectAsync();

        client.SendRaw("get a\ncommand\nget b\n");

        var (first, last) = (router.Take(), router.Take());
        Assert.InRange(last.SubmittedMicros, 1, first.Connection.ReceivedMicros);
        Assert.True(last.Connection.ReceivedMicros > first.Connection.ReceivedMicros);
        first.Fail("ERR done");
        last.Fail("ERR done");
    }
}
