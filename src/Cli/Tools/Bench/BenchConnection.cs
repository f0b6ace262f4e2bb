using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using ShardStore.Cli.Access;
using ShardStore.Client;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Network.Tls;
using ShardStore.Resp;

namespace ShardStore.Cli.Tools.Bench;

/// <summary>One connection of a load: what was queued goes out in one packet, and each reply is handed on with its
/// operation. It never waits; its <see cref="BenchLoop"/> tells it when there is more to do.</summary>
internal sealed class BenchConnection : IDisposable
{
    private readonly BenchExchange _exchange;
    private readonly BenchLoop _loop;
    private readonly Socket _socket;
    private readonly ClientTls? _security;
    private readonly TlsSession? _tls;
    private readonly Wire _wire;
    private readonly int _tag;
    private readonly BenchInput _input = new();
    private readonly Queue<BenchOperation> _inFlight = new();
    private int _sent;
    private bool _watchesRoom;
    private bool _isGreeted;

    /// <exception cref="SocketException">The node refuses at once.</exception>
    internal BenchConnection(
        NodeAddress address, IPEndPoint endpoint, BenchExchange exchange, BenchLoop loop, ClientTls? security)
    {
        (Address, _exchange, _loop) = (address, exchange, loop);
        _socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            Blocking = false,
        };
        _security = security;
        _isGreeted = security is null;
        _tls = security is null ? null : new TlsSession(_socket);
        _wire = new Wire(_socket, _tls);
        Connect(endpoint);
        _tag = loop.Watch(this, _socket);
    }

    internal NodeAddress Address { get; }

    /// <summary>What the next <see cref="TrySend"/> sends.</summary>
    internal RespWriter Output { get; } = new(4096);

    /// <summary>Whether anything has gone out: if not, nothing that was queued can have run.</summary>
    internal bool HasSent { get; private set; }

    internal bool IsWaiting => _inFlight.Count > 0;

    /// <summary>Notes an operation whose command was just written to <see cref="Output"/>.</summary>
    internal void Expect(in BenchOperation operation) => _inFlight.Enqueue(operation);

    /// <summary>Sends as much as the socket takes; the rest follows when it has room. False: the connection is broken.
    /// </summary>
    internal bool TrySend()
    {
        if (!_isGreeted && !TryGreet())
            return false;
        while (_isGreeted && _sent < Output.Length)
        {
            var count = _wire.Send(Output.WrittenMemory[_sent..], out var error);
            if (error == SocketError.WouldBlock)
            {
                WatchRoom(true);
                return true;
            }
            if (error != SocketError.Success)
                return false;
            HasSent = true;
            _sent += count;
        }
        if (!_isGreeted)
            return true;
        Output.Clear();
        _sent = 0;
        WatchRoom(false);
        return true;
    }

    /// <summary>Goes on with the handshake. False: the connection is broken.</summary>
    private bool TryGreet()
    {
        try
        {
            _isGreeted = _tls!.Greet(stream => stream.AuthenticateAsClientAsync(_security!.For(Address.Host)));
            var hasRoom = _tls.Flush(out var error);
            WatchRoom(!hasRoom);
            return hasRoom || error == SocketError.WouldBlock;
        }
        catch (Exception refused) when (refused is AuthenticationException or IOException or SocketException)
        {
            return false;
        }
    }

    /// <summary>Handles what has come. False: the connection is broken.</summary>
    internal bool TryReceive(out long now)
    {
        bool isMore;
        do
        {
            if (!TryReceive(out now, out isMore))
                return false;
        }
        while (isMore);
        return true;
    }

    /// <summary>Handles what one read brought; TLS may have more in hand, of which no event tells.</summary>
    private bool TryReceive(out long now, out bool isMore)
    {
        isMore = false;
        now = BenchLoop.Now;
        if (!_isGreeted)
            return true;
        var room = _input.Room();
        var count = _wire.Receive(room, out var error);
        isMore = _wire.IsSecure && count > 0 && !_wire.IsEmptied(count, room.Length);
        now = BenchLoop.Now;
        if (error == SocketError.WouldBlock)
            return true;
        if (error != SocketError.Success || count == 0)
            return false;
        _input.Add(count);
        try
        {
            while (_inFlight.Count > 0 && _input.TryTake(out var reply))
                _exchange.OnReply(this, _inFlight.Dequeue(), reply, now);
            return true;
        }
        catch (RespReplyFormatException)
        {
            return false;
        }
    }

    internal void OnReady(bool hasRoom)
    {
        var now = 0L;
        if (((hasRoom || !_isGreeted) && !TrySend()) || !TryReceive(out now))
            _exchange.OnBroken(this, "connection broke");
        _exchange.GoOn(now == 0 ? BenchLoop.Now : now);
    }

    /// <summary>The operations that got no reply, when the connection broke.</summary>
    internal IEnumerable<BenchOperation> TakeUnanswered()
    {
        while (_inFlight.TryDequeue(out var operation))
            yield return operation;
    }

    public void Dispose()
    {
        _loop.Forget(_tag);
        _wire.Dispose();
    }

    /// <summary>Begins to connect. There is room to send once that is done.</summary>
    private void Connect(IPEndPoint endpoint)
    {
        try
        {
            _socket.Connect(endpoint);
        }
        catch (SocketException error)
        {
            if (error.SocketErrorCode is not (SocketError.WouldBlock or SocketError.InProgress))
            {
                _socket.Dispose();
                throw;
            }
        }
    }

    private void WatchRoom(bool wanted)
    {
        if (_watchesRoom == wanted)
            return;
        _watchesRoom = wanted;
        _loop.WatchRoom(_socket, _tag, wanted);
    }
}
