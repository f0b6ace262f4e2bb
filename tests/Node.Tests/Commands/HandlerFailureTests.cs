using ShardStore.Node.Tests.Server;

namespace ShardStore.Node.Tests.Commands;

/// <summary>An exception on the connection fails that request and nothing else.</summary>
public sealed class HandlerFailureTests
{
    [Fact]
    public async Task Failures_on_the_connection_and_in_a_merge_are_logged_and_counted()
    {
        var router = new HoldingRouter();
        await using var cluster = LocalCluster.Start(router: router);
        var log = new RecordingLogger();
        cluster.Server.State.Live.Failures.Logger = log;
        using var client = await cluster.ConnectAsync();
        client.SendRaw("dbsize\r\n");
        var child = router.Take();
        child.Reply.WriteSimple("not a number");
        child.Complete();
        Assert.StartsWith("-ERR internal error (InvalidDataException)", client.Read(), StringComparison.Ordinal);
        Assert.Equal("Command dbsize failed with an internal error (1 since startup)", Assert.Single(log.Lines));

        cluster.LedShards = default;
        Assert.StartsWith("-ERR internal error (", client.Call("keys *"), StringComparison.Ordinal);
        Assert.Contains("total_internal_errors:2\r\n", client.Call("info stats"), StringComparison.Ordinal);
    }
}
