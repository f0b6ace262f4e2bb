using System.Net;
using System.Net.Sockets;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Tests;
using ShardStore.Tests.Redis;

namespace ShardStore.Node.Tests.Hosting;

/// <summary>Clients write through all standalone ports, and move to the next one when their connection is closed.
/// </summary>
[Trait("Category", Categories.Slow)]
public sealed class DepartureTests
{
    private const int Nodes = 4;

    private readonly long[] _replies = new long[2 * Nodes];
    private readonly int[] _nodeOf = new int[2 * Nodes];
    private readonly long[] _unknown = new long[2 * Nodes];
    private volatile bool _isOver;

    [Fact]
    public async Task Every_applied_write_is_answered_while_a_node_is_removed_and_the_others_restart()
    {
        await using var nodes = new RejoiningNodes();
        nodes.Start(1, 2, 3);
        await nodes.UntilServingAsync(1, 2, 3);
        nodes.Start(4);
        await nodes.UntilServingAsync(1, 2, 3, 4);
        IPEndPoint[] ports = [.. Enumerable.Range(1, Nodes).Select(nodes.StandaloneOf)];
        Task[] writers = [.. Enumerable.Range(0, _replies.Length).Select(client => Task.Factory.StartNew(
            () => Write(client, ports), default, TaskCreationOptions.LongRunning, TaskScheduler.Default))];
        try
        {
            await RemoveFourthAsync(nodes);
            for (var node = 1; node < Nodes; node++)
                await RestartAsync(nodes, node);
        }
        finally
        {
            _isOver = true;
        }
        await Task.WhenAll(writers);

        for (var client = 0; client < _replies.Length; client++)
        {
            var applied = long.Parse((await nodes.CallAsync(1, $"incrby k{client} 0"))[1..], provider: null);
            Assert.InRange(applied, _replies[client], _replies[client] + _unknown[client]);
        }
    }

    private async Task RemoveFourthAsync(RejoiningNodes nodes)
    {
        await nodes.UntilAsync(() => _nodeOf.Contains(4), "no client uses n4");
        await nodes.UntilAsync(
            async () => (await nodes.AdminAsync(1, HttpMethod.Post, "/api/v1/nodes/n4/drain")).Status
                == HttpStatusCode.OK,
            "the drain has not started");
        await nodes.UntilAsync(
            async () => (await nodes.AdminAsync(4, HttpMethod.Get, "/readyz?scope=node")) is
                (HttpStatusCode.ServiceUnavailable, var text) && text.Contains("this node has been drained"),
            "n4 is still ready");
        await nodes.UntilAsync(
            async () => (await nodes.AdminAsync(1, HttpMethod.Delete, "/api/v1/nodes/n4")).Status
                is HttpStatusCode.NoContent or HttpStatusCode.NotFound,
            "n4 has not been removed");
        await nodes.StopAsync(4);
    }

    private async Task RestartAsync(RejoiningNodes nodes, int node)
    {
        var before = _replies.ToArray();
        await nodes.UntilAsync(() => _replies.Zip(before).All(each => each.First > each.Second), "a client is stuck");
        await nodes.UntilAsync(
            async () => (await nodes.AdminAsync(node, HttpMethod.Get, $"/api/v1/nodes/n{node}/can-stop")).Text
                .Contains("\"canStop\":true"),
            $"n{node} cannot be stopped");
        var stopped = nodes[node]!;
        await nodes.StopAsync(node);
        Assert.Equal(DepartureStage.Stopping, stopped.Departure.Stage);
        nodes.Start(node);
        await nodes.UntilServingAsync(node);
    }

    /// <summary>Half of the clients keep several pipelines in flight, so input arrives while a node closes.</summary>
    private void Write(int client, IPEndPoint[] ports)
    {
        var depth = client < Nodes ? 1 : 8;
        for (var next = client; !_isOver; next++)
        {
            try
            {
                using var connection = RespClient.ConnectAsync(ports[next % Nodes]).GetAwaiter().GetResult();
                var open = 0;
                do
                {
                    // The test needs requests in flight, not throughput.
                    Waiting.LastAsync(TimeSpan.FromMilliseconds(2)).GetAwaiter().GetResult();
                    for (; open < depth && !_isOver; open++)
                        connection.Socket.Send(RespClient.Encode($"incr k{client}"), SocketFlags.None, out _);
                }
                while (open-- > 0 && Count(client, connection.Read(), node: 1 + (next % Nodes)));
            }
            catch (Exception closed) when (closed is IOException or SocketException)
            {
                // The node does not listen, or has closed the connection.
                continue;
            }
        }
    }

    private bool Count(int client, string reply, int node)
    {
        if (reply.StartsWith(':'))
            (_replies[client], _nodeOf[client]) = (_replies[client] + 1, node);
        else if (reply != "closed")
            _unknown[client]++;
        return reply != "closed";
    }
}
