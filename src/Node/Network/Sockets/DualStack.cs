using System.Net;
using System.Net.Sockets;

namespace ShardStore.Node.Network.Sockets;

/// <summary>Makes the address [::] accept IPv4 as well as IPv6, as it does for the admin port.</summary>
internal static class DualStack
{
    public static Socket NewListener(IPEndPoint address) => address.Address.Equals(IPAddress.IPv6Any)
        ? new Socket(AddressFamily.InterNetworkV6, SocketType.Stream, ProtocolType.Tcp) { DualMode = true }
        : new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);

    /// <summary>Such a listener reports the address 10.0.0.1 as ::ffff:10.0.0.1.</summary>
    public static EndPoint? Unmapped(EndPoint? address) =>
        address is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped
            ? new IPEndPoint(mapped.Address.MapToIPv4(), mapped.Port)
            : address;
}
