using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Network.Tls;
using ShardStore.Resp;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>The accept loop of one address: take, number, register, go on. It never waits for a connection.</summary>
internal sealed class RespListener(
    ServerState server, IPEndPoint listen, ClientHandshakes? tls, IReadOnlyList<EventLoop> loops, ILogger logger)
    : IDisposable
{
    private readonly Socket _socket = DualStack.NewListener(listen);
    private readonly CancellationTokenSource _stop = new();
    private Task _accepting = Task.CompletedTask;
    private int _nextLoop;

    public IPEndPoint EndPoint => (IPEndPoint)_socket.LocalEndPoint!;

    public bool IsStandalone { get; init; }

    /// <summary>Ends when the listener is stopped; fails when it died, which must stop the node.</summary>
    public Task Completion => _accepting;

    /// <summary>Takes the address; who connects waits in the kernel's queue until <see cref="Accept"/>. Throws
    /// SocketException when the address cannot be bound. Sets no ReuseAddress: on Linux .NET also sets SO_REUSEPORT
    /// with it, and two nodes would share a port, each with half of the clients.</summary>
    public void Listen()
    {
        _socket.Bind(listen);
        _socket.Listen(server.Options.Limits.Backlog);
    }

    public void Accept() => _accepting =
        AcceptLoop.RunAsync(_socket, Take, reason => ServerLog.AcceptFailed(logger, reason), _stop.Token);

    public async Task StopAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        _socket.Dispose();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (tls is not null)
            await tls.StopAsync().ConfigureAwait(false);
    }

    public void Dispose()
    {
        _socket.Dispose();
        _stop.Dispose();
        tls?.Dispose();
    }

    private void Take(Socket socket)
    {
        if (server.Connections.IsRefusing())
        {
            socket.Dispose();
            return;
        }
        if (!DescriptorLimit.Admits(socket, ListenerKind.Client, logger)
            || server.Connections.Count >= server.Options.Limits.ConnectionsMax || server.IsCrowdedBy(Remote(socket)))
        {
            Refuse(socket);
            return;
        }
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(
            SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, server.Options.Limits.KeepAliveSeconds);
        var loop = loops[_nextLoop++ % loops.Count];
        if (tls is null)
            Serve(new Wire(socket), loop);
        else
            _ = tls.RunAsync(socket, loop, wire => Serve(wire, loop));
    }

    private void Serve(Wire wire, EventLoop loop) => new ClientSocket(wire, loop, logger).Serve(server, IsStandalone);

    /// <summary>Null: it is gone already.</summary>
    private static EndPoint? Remote(Socket socket)
    {
        try
        {
            return DualStack.Unmapped(socket.RemoteEndPoint);
        }
        catch (SocketException)
        {
            return null;
        }
    }

    private void Refuse(Socket socket)
    {
        server.CountRejected();
        using (socket)
        {
            if (tls is not null)
                return;
            // Into an empty socket buffer: does not block, and a peer that is gone does not matter.
            socket.Blocking = false;
            var text = System.Text.Encoding.ASCII.GetBytes("-" + RespErrorText.MaxClients + "\r\n");
            socket.Send(text, SocketFlags.None, out _);
        }
    }
}

/// <summary>What the RESP front logs.</summary>
internal static partial class ServerLog
{
    [LoggerMessage(1, LogLevel.Warning, "Failed to accept a client connection: {Reason}. Retrying")]
    public static partial void AcceptFailed(ILogger logger, string reason);

    [LoggerMessage(2, LogLevel.Error, "Closed client connection {Id} after an internal error")]
    public static partial void ConnectionFailed(ILogger logger, long id, Exception error);
}
