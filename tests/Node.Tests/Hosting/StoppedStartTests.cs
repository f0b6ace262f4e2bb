using System.Net;
using System.Net.Sockets;
using ShardStore.Node.Hosting;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Tests.Admin;
using ShardStore.Tests;
using ShardStore.Tests.Nodes;

namespace ShardStore.Node.Tests.Hosting;

public sealed class StoppedStartTests : IDisposable
{
    /// <summary>Without its loops, a node could complete only a handshake that had arrived whole before it looked.
    /// </summary>
    private const int Peers = 50;

    private readonly NodeFailures _failures = new();
    private readonly List<Socket> _sockets = [];
    private readonly string _directory = Directory.CreateTempSubdirectory("shardstore-stopped-").FullName;

    public void Dispose()
    {
        _sockets.ForEach(socket => socket.Dispose());
        Directory.Delete(_directory, recursive: true);
        _failures.Dispose();
    }

    [Fact]
    public async Task A_node_that_is_stopped_before_its_loops_run_exits_although_peers_have_connected()
    {
        var options = TestCluster.OptionsOf("n1", _directory);
        var node = await NodeRuntime.PrepareAsync(options, _failures.Environment);
        // The guard of a new initial node would hold the handshakes, unlike that of a node that has joined.
        node.Transport.Guard = null;
        for (var peer = 2; peer <= Peers; peer++)
            Greet(node.Transport.ListenEndpoint!, new PeerGreeting(peer, $"n{peer}", node.Identity.ClusterId, "disk"));
        // This holds the start, as stores that open slowly would.
        await Waiting.LastAsync(TimeSpan.FromSeconds(2));

        await node.DisposeAsync().AsTask().WaitAsync(Waiting.EndTimeout);

        await using var restarted = await NodeRuntime.StartAsync(options, _failures.Environment);
        Assert.Equal("n1", restarted.Directory.Identity?.NodeName);
    }

    private void Greet(IPEndPoint node, PeerGreeting greeting)
    {
        byte[] handshake = [.. greeting.Encode(), .. PeerVerdict.Encode(null)];
        _sockets.Add(new Socket(SocketType.Stream, ProtocolType.Tcp));
        _sockets[^1].Connect(node);
        _sockets[^1].Send(handshake);
    }
}
