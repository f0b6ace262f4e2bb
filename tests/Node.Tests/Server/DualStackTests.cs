using System.Net;
using System.Net.Sockets;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Tests.Server;

public sealed class DualStackTests
{
    [Fact]
    public void The_IPv6_wildcard_also_accepts_IPv4_clients_under_their_own_addresses()
    {
        var mapped = new IPEndPoint(IPAddress.Loopback.MapToIPv6(), 7);
        Assert.Equal("127.0.0.1:7", $"{DualStack.Unmapped(mapped)}");
        if (!Socket.OSSupportsIPv6)
            return;
        using var wildcard = DualStack.NewListener(new IPEndPoint(IPAddress.IPv6Any, 0));
        using var loopback = DualStack.NewListener(new IPEndPoint(IPAddress.IPv6Loopback, 0));
        Assert.Equal((true, false), (wildcard.DualMode, loopback.DualMode));
    }
}
