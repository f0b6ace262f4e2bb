using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using ShardStore.Node.Hosting;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Network.Transport;
using ShardStore.Node.Tests.Admin;
using ShardStore.Node.Tests.Transport;
using ShardStore.Tests;
using static ShardStore.Node.Tests.Hosting.InitialNodes;

namespace ShardStore.Node.Tests.Hosting;

/// <summary>Clusters with a password and without TLS.</summary>
[Collection(ClientLoginTests.ProcessLogin)]
[Trait("Category", Categories.Slow)]
public sealed class PeerAuthenticationTests : IDisposable
{
    private readonly string _password = Path.GetTempFileName();

    public void Dispose()
    {
        AdminLogin.PasswordFile = null;
        File.Delete(_password);
    }

    [Fact]
    public async Task An_initial_node_joins_only_with_the_password()
    {
        await using var nodes = new InitialNodes(ControlPlaneKind.DotNext, usesFile: false);
        nodes.Configure = (node, options) => WithPassword(options, node == 3 ? null : "secret");
        await nodes.StartAsync("disk", 3);
        await nodes.BootstrapAsync("disk", 1, 2);
        await AssertRefusedAsync(nodes[3].Transport);
        await nodes.StopAsync(3);

        nodes.Configure = (_, options) => WithPassword(options, "wrong");
        await nodes.StartAsync("disk", 3);
        await AssertRefusedAsync(nodes[3].Transport);
        await nodes.StopAsync(3);

        nodes.Configure = (_, options) => WithPassword(options, "secret");
        await nodes.StartAsync("disk", 3);
        await nodes.UntilJoinedAsync(1, 2, 3);
        await UntilDistributedAsync(nodes, 1, 2, 3);
        Assert.Single(await nodes[1].Credentials.GetKeysAsync());
        Assert.Empty(nodes.Exits);
    }

    [Fact]
    public async Task Members_connect_after_a_password_is_set_and_changed_and_other_nodes_do_not()
    {
        await using var nodes = new InitialNodes(ControlPlaneKind.Builtin, usesFile: false);
        await nodes.StartAsync("disk", 1, 2, 3);
        await UntilDistributedAsync(nodes, 1, 2, 3);
        await nodes.StopAsync(3);
        await nodes.ExpectAsync(1, "config set requirepass first", "OK");
        await nodes.StopAsync(2);
        nodes.Configure = (node, options) => WithPassword(options, node == 3 ? null : "second");
        await nodes.StartAsync("disk", 2, 3);
        await UntilAsync(() => nodes[2].Resp.State.Users.IsCurrent, "n2 has not applied its file");
        await nodes.StartAsync("disk", 4);
        await nodes.UntilJoinedAsync(1, 2, 3, 4);
        await nodes.ExpectAsync(3, "auth second", "OK");

        await using var outsider = StartOutsider(nodes[1]);
        await AssertRefusedAsync(outsider);
        outsider.RecordOf = _ => new PeerRecord("", IsRemoved: true, IsLost: true);
        await outsider.NotifyAsync(nodes[1].Options.PeerAnnounce, default);
        await AssertRefusedAsync(outsider);
        Assert.False(nodes[1].Fence.IsLost);
        Assert.Empty(nodes.Exits);
    }

    private static Task UntilDistributedAsync(InitialNodes nodes, params int[] members) => UntilAsync(
        () => members.All(node => nodes[node].Credentials.Saved is { IsRequired: true, IsDistributed: true }),
        "the members do not have the secret");

    private static async Task AssertRefusedAsync(TcpPeerTransport transport)
    {
        var before = transport.Counters.ConnectionsRefused;
        await UntilAsync(() => transport.Counters.ConnectionsRefused >= before + 2, "the node is not refused");
        Assert.Equal(0, transport.Counters.FramesReceived);
    }

    /// <summary>It knows everything that a member's greeting reveals.</summary>
    private static TcpPeerTransport StartOutsider(NodeRuntime member)
    {
        var options = new TransportOptions
        {
            Node = 9,
            Name = "n9",
            ClusterId = member.Identity.ClusterId,
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            AskMs = 50,
        };
        var transport = new TcpPeerTransport(
            options, new RecordingReceiver(), new QueuedUtilization(), NullLogger.Instance);
        transport.Listen();
        transport.Start();
        transport.SetPeers([new PeerAddress(1, "n1", "127.0.0.1", member.Options.PeerAnnounce.Port)]);
        return transport;
    }

    private NodeOptions WithPassword(NodeOptions options, string? password)
    {
        if (password is null)
            return options;
        File.WriteAllText(_password, password);
        return options with { Access = new AccessOptions { PasswordFile = _password } };
    }
}
