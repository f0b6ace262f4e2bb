using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Hosting;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Server;

public sealed class BackgroundLoopTests
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_loop_that_fails_is_logged_and_restarted()
    {
        var (log, runs) = (new RecordingLogger(), 0);
        await BackgroundLoop.RestartOnFailureAsync(
            "tests", () => ++runs == 1 ? throw new TaskCanceledException("a timeout") : Task.CompletedTask, log,
            CancellationToken.None).WaitAsync(s_deadline);
        Assert.Equal(2, runs);
        Assert.Equal("The background task for tests failed and restarts in 1 s", Assert.Single(log.Lines));
    }

    [Fact]
    public async Task An_unexpected_exception_in_an_accept_loop_stops_the_node()
    {
        using var listener = new System.Net.Sockets.TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Exception? fatal = null;
        var loop = AcceptLoop.RunAsync(
            listener.Server, _ => throw new InvalidOperationException("a bug"), Assert.Fail, CancellationToken.None);
        using var client = await RespClient.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        await BackgroundLoop.StopNodeOnFailureAsync(loop, failure => fatal = failure, CancellationToken.None)
            .WaitAsync(s_deadline);
        Assert.Equal("a bug", fatal?.Message);
    }

    [Fact]
    public async Task A_node_survives_a_failing_view_and_stops_cleanly_after_a_failing_loop()
    {
        var directory = Directory.CreateTempSubdirectory("shardstore-failed-");
        var failed = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        var environment = new NodeEnvironment
        {
            Loggers = NullLoggerFactory.Instance,
            OnFatal = (reason, _) => failed.SetResult(reason),
        };
        var node = await NodeRuntime.StartAsync(TestCluster.OptionsOf("n1", directory.FullName), environment);
        using var client = await RespClient.ConnectAsync(node.Resp.EndPoint);
        Assert.Equal("+PONG", client.Call("ping"));
        await Assert.ThrowsAsync<FormatException>(
            () => node.Loops.AskFirstAsync<int>(() => throw new FormatException("a bug in a view"), s_deadline));
        node.Core.Hosts.First.Mailbox.Post(() => throw new InvalidOperationException("a bug"));
        Assert.Equal("node n1: a bug", await failed.Task.WaitAsync(s_deadline));
        await node.DisposeAsync().AsTask().WaitAsync(s_deadline);
        Assert.Equal("closed", client.Read());
        directory.Delete(recursive: true);
    }
}
