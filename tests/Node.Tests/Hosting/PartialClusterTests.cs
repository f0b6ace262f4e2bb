using System.Net;
using ShardStore.Node.Network.Transport;
using ShardStore.Tests;
using static ShardStore.Node.Tests.Hosting.InitialNodes;

namespace ShardStore.Node.Tests.Hosting;

/// <summary>Covers what the simulator lacks: DotNext, TCP, published messages and the admin API.</summary>
[Trait("Category", Categories.Slow)]
public sealed class PartialClusterTests
{
    [Fact]
    public async Task A_late_initial_node_counts_as_down_and_joins_although_it_cannot_reach_the_controller()
    {
        await using var nodes = new InitialNodes(ControlPlaneKind.DotNext, usesFile: false) { StopsAbruptly = true };
        await nodes.BootstrapAsync("disk", 1, 2);
        await UntilAsync(() => Shows(nodes, 1, "nodes", "node-3"), "the third node is not listed");
        Assert.True(Shows(nodes, 1, "alerts", "node-3 is an initial node and has not joined the cluster"));
        Assert.False(nodes[1].Guard.IsComplete);

        var controller = nodes[1].Core.Meta.IsLeader ? 1 : 2;
        nodes[controller].Transport.Guard = new Firewall(nodes[controller].Guard, blocked: 3);
        await nodes.StartAsync("disk", 3);
        await nodes.UntilJoinedAsync(1, 2, 3);
        var alert = $"n{controller} has no direct connection to n3";
        await UntilAsync(() => Shows(nodes, controller, "alerts", alert), "the link is not reported");
        var (relay, canStop) = (3 - controller, $"nodes/n{3 - controller}/can-stop");
        await UntilAsync(() => Shows(nodes, relay, canStop, "n3 has no direct connection"), "the relay may stop");
        Assert.All((int[])[1, 2, 3], node => Assert.Contains("OK", nodes.Call(node, "set k v", isStandalone: true)));

        using var subscriber = await nodes.ConnectAsync(3);
        subscriber.Call("subscribe news");
        nodes.Call(controller, "publish news relayed", isStandalone: false);
        Assert.Contains("relayed", subscriber.Read());
    }

    private static bool Shows(InitialNodes nodes, int node, string route, string text) =>
        nodes.AdminAsync(node, HttpMethod.Get, $"/api/v1/{route}").GetAwaiter().GetResult()
            is (HttpStatusCode.OK, var body) && body.Contains(text, StringComparison.Ordinal);

    private sealed class Firewall(IPeerGuard guard, int blocked) : IPeerGuard
    {
        public ClusterClaim Claim => guard.Claim;

        public Task CheckAsync(PeerGreeting peer, PeerAddress? address, CancellationToken cancel) =>
            peer.Node == blocked ? throw new IOException("the link is cut") : guard.CheckAsync(peer, address, cancel);
    }
}
