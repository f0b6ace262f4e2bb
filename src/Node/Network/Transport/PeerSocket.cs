using System.Net.Sockets;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Network.Transport;

/// <summary>The socket options of connections between nodes.</summary>
internal static class PeerSocket
{
    private const int TcpLevel = 6;
    private const int TcpUserTimeout = 18; // Linux: <netinet/tcp.h>

    public static Task<LoopSocket> ConnectAsync(
        PeerAddress address, TransportOptions options, EventLoop loop, CancellationToken cancel) =>
        LoopSocket.ConnectAsync(address.Host, address.Port, socket => Configure(socket, options), loop, cancel);

    public static void Configure(Socket socket, TransportOptions options)
    {
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 3);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 1);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        if (OperatingSystem.IsLinux())
            socket.SetRawSocketOption(TcpLevel, TcpUserTimeout, BitConverter.GetBytes(options.UnacknowledgedMsMax));
    }
}
