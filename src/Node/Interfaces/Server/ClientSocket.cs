using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using ShardStore.Node.Network.Sockets;
using ShardStore.Storage;

namespace ShardStore.Node.Interfaces.Server;

/// <summary>Connects a <see cref="RespConnection"/> to a TCP socket and its events.</summary>
internal sealed class ClientSocket(Wire wire, EventLoop loop, ILogger logger) : IClientSocket, ISocketHandler, ILoopItem
{
    private RespConnection _connection = null!;
    private bool _isWatched;
    private bool _isProbed;

    public (EndPoint? Remote, EndPoint? Local) EndPoints =>
        (DualStack.Unmapped(wire.Socket.RemoteEndPoint), DualStack.Unmapped(wire.Socket.LocalEndPoint));

    public bool IsSecure => wire.IsSecure;
    public string? CertificateUser => wire.CertificateUser;
    public int Descriptor { get; } = (int)wire.Socket.SafeHandle.DangerousGetHandle();
    public bool IsReadable { get; private set; }
    public bool IsHungUp { get; private set; }
    public int AvailableBytes => wire.Socket.Available;

    public void Serve(ServerState server, bool isStandalone)
    {
        wire.Socket.Blocking = false;
        server.Connections.Add(_connection = new RespConnection(this, server, loop, isStandalone));
        loop.Post(this);
    }

    public void Run()
    {
        if (_connection.IsGone)
            return;
        _isWatched = true;
        loop.Watch(wire.Socket, this);
        // TLS may have read beyond its handshake, and no event would report those bytes.
        OnEvents(IsSecure ? SocketEvents.Readable : SocketEvents.None);
    }

    public void OnEvents(SocketEvents events)
    {
        IsReadable |= events.HasFlag(SocketEvents.Readable);
        IsHungUp |= events.HasFlag(SocketEvents.HungUp);
        CpuCache.Prefetch(wire.Socket, lines: 3);
        _connection.Prefetch();
        _connection.Visit();
    }

    /// <summary>A closed and a half-closed socket differ only in that the first answers data with a reset. RESP has no
    /// bytes that a client ignores, but TCP keeps one urgent byte out of the stream. A second one could push the first
    /// into it.</summary>
    public bool IsClientGone()
    {
        var (socket, error) = (wire.Socket, SocketError.Success);
        if (!IsHungUp && !(socket.Poll(0, SelectMode.SelectRead) && socket.Available == 0))
            return false;
        if (!_isProbed)
            _isProbed = socket.Send("\n"u8, SocketFlags.OutOfBand, out error) > 0;
        if (error == SocketError.Success)
            socket.Send(ReadOnlySpan<byte>.Empty, SocketFlags.None, out error);
        return error is not (SocketError.Success or SocketError.WouldBlock);
    }

    public int Receive(Memory<byte> into, out SocketError error)
    {
        var count = wire.Receive(into, out error);
        // A read that leaves room has emptied the socket, unless the end of the stream follows.
        IsReadable = error == SocketError.Success && (!wire.IsEmptied(count, into.Length) || IsHungUp);
        return count;
    }

    public int Send(ReadOnlyMemory<byte> bytes, out SocketError error) => wire.Send(bytes, out error);

    public void Close(Exception? failure)
    {
        if (_isWatched)
            loop.Forget(wire.Socket);
        var session = _connection.Session;
        if (_connection.IsStopped)
        {
            var idle = TimeSpan.FromMicroseconds(session.Server.NowMicros - session.LastUsedMicros);
            session.Server.Connections.Linger(LingeringClose.RunAsync(wire.Detach(), idle));
        }
        else
        {
            wire.Dispose();
        }
        if (failure is not null)
            ServerLog.ConnectionFailed(logger, session.Id, failure);
    }
}
