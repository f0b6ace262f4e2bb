using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;

namespace ShardStore.Node.Network.Sockets;

/// <summary>A socket that a loop watches while somebody else talks through it, as two nodes do when they greet; then it
/// is handed over to who serves it on the loop. For one reader and one writer at a time.</summary>
internal sealed class LoopSocket : ISocketHandler, IDisposable
{
    private readonly Socket _socket;
    private readonly AsyncSignal _readable = new();
    private readonly AsyncSignal _writable = new();
    private Wire _wire;
    private TlsSession? _tls;
    private ISocketHandler? _taker;
    private bool _isForgotten;
    private bool _isHungUp;

    /// <summary>The socket is this one's from now on.</summary>
    public LoopSocket(Socket socket, EventLoop loop)
    {
        _socket = socket;
        _wire = new Wire(socket);
        Loop = loop;
        socket.Blocking = false;
        loop.Post(new Step(Watch));
    }

    public EventLoop Loop { get; }

    /// <summary>The certificate that the other side has shown, if any.</summary>
    public X509Certificate2? Shown => _tls?.Shown;

    /// <summary>For its taker, on the loop. Does not block.</summary>
    public int Receive(Memory<byte> into, out SocketError error) => _wire.Receive(into, out error);

    /// <summary>Whether an event will announce whatever follows a read that returned so many bytes.</summary>
    public bool IsEmptied(int count, int room) => _wire.IsEmptied(count, room) && !_isHungUp;

    /// <summary>Does not block. After WouldBlock the next call must begin with the same bytes.</summary>
    public int Send(ReadOnlyMemory<byte> bytes, out SocketError error) => _wire.Send(bytes, out error);

    /// <summary>Connects to the first address that answers.</summary>
    public static async Task<LoopSocket> ConnectAsync(
        string host, int port, Action<Socket> configure, EventLoop loop, CancellationToken cancel)
    {
        var addresses = await Dns.GetHostAddressesAsync(host, cancel);
        for (var i = 0; ; i++)
        {
            var socket = new Socket(addresses[i].AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            configure(socket);
            var connecting = new LoopSocket(socket, loop);
            try
            {
                await connecting.ConnectAsync(new IPEndPoint(addresses[i], port), cancel);
                return connecting;
            }
            catch (SocketException) when (i + 1 < addresses.Length)
            {
                connecting.Dispose();
            }
            catch
            {
                connecting.Dispose();
                throw;
            }
        }
    }

    /// <summary>At least one byte, or 0 at the end.</summary>
    public async Task<int> ReceiveAsync(Memory<byte> into, CancellationToken cancel)
    {
        while (true)
        {
            var count = _wire.Receive(into, out var error);
            if (error == SocketError.Success)
                return count;
            await WaitAsync(_readable, error, cancel);
        }
    }

    /// <summary>Whether what comes first begins a TLS handshake. It stays to be received.</summary>
    public async Task<bool> IsTlsNextAsync(CancellationToken cancel)
    {
        var first = new byte[1];
        while (true)
        {
            var count = _socket.Receive(first, SocketFlags.Peek, out var error);
            if (error == SocketError.Success)
                return count > 0 && first[0] == TlsSession.HandshakeRecord;
            await WaitAsync(_readable, error, cancel);
        }
    }

    /// <summary>Speaks TLS from now on.</summary>
    /// <param name="begin">Begins the handshake of one side.</param>
    /// <param name="cancel">Ends a wait for the other side.</param>
    /// <exception cref="System.Security.Authentication.AuthenticationException">One side refused the other.</exception>
    public async Task<TlsSession> SecureAsync(
        Func<TlsSession, SslStream, Task> begin, CancellationToken cancel)
    {
        var tls = _tls = new TlsSession(_socket);
        for (var isGreeted = false; !isGreeted;)
        {
            isGreeted = tls.Greet(stream => begin(tls, stream));
            while (!tls.Flush(out var error))
                await WaitAsync(_writable, error, cancel);
            if (!isGreeted)
                await WaitAsync(_readable, SocketError.WouldBlock, cancel);
        }
        _wire = new Wire(_socket, tls);
        return tls;
    }

    /// <summary>Leaves the socket to who watches it anew, on the same loop.</summary>
    public Wire Release()
    {
        Loop.Post(new Step(Forget));
        return _wire;
    }

    public async Task SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        while (!bytes.IsEmpty)
        {
            var count = _wire.Send(bytes, out var error);
            if (error == SocketError.Success)
                bytes = bytes[count..];
            else
                await WaitAsync(_writable, error, cancel);
        }
    }

    /// <summary>Sends last words and waits for the other side to have read them: what lies unread when a socket is
    /// closed makes the kernel drop what was sent.</summary>
    public async Task EndAsync(ReadOnlyMemory<byte> lastWords, CancellationToken cancel)
    {
        await SendAsync(lastWords, cancel);
        _socket.Shutdown(SocketShutdown.Send);
        var rest = new byte[1024];
        while (await ReceiveAsync(rest, cancel) > 0)
        {
            // Nobody will answer it any more.
        }
    }

    /// <summary>From now on events go to <paramref name="taker"/>, which is first told of all that may have happened
    /// before.</summary>
    public void HandOver(ISocketHandler taker) => Loop.Post(new Step(() =>
    {
        _taker = taker;
        taker.OnEvents(SocketEvents.Readable | SocketEvents.Writable);
    }));

    void ISocketHandler.OnEvents(SocketEvents events)
    {
        _isHungUp |= events.HasFlag(SocketEvents.HungUp);
        if (_taker is not null)
        {
            _taker.OnEvents(events);
            return;
        }
        if (events.HasFlag(SocketEvents.Readable))
            _readable.Set();
        if (events.HasFlag(SocketEvents.Writable) || events.HasFlag(SocketEvents.HungUp))
            _writable.Set();
    }

    /// <summary>Any thread.</summary>
    public void Dispose() => Loop.Post(new Step(() =>
    {
        if (_isForgotten)
            return;
        Forget();
        _tls?.Dispose();
        _socket.Dispose();
    }));

    private async Task ConnectAsync(IPEndPoint address, CancellationToken cancel)
    {
        try
        {
            _socket.Connect(address);
            return;
        }
        catch (SocketException error) when (error.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            // Its end is told as room to write.
            await WaitAsync(_writable, SocketError.WouldBlock, cancel);
        }
        while (!_socket.Poll(0, SelectMode.SelectWrite))
            await WaitAsync(_writable, SocketError.WouldBlock, cancel);
        if (_socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error) is int and not 0 and var failed)
            throw new SocketException(failed);
    }

    private static async Task WaitAsync(AsyncSignal signal, SocketError error, CancellationToken cancel)
    {
        if (error != SocketError.WouldBlock)
            throw new SocketException((int)error);
        cancel.ThrowIfCancellationRequested();
        await using (cancel.UnsafeRegister(static state => ((AsyncSignal)state!).Set(), signal))
            await signal.WaitAsync();
        cancel.ThrowIfCancellationRequested();
    }

    private void Watch() => Loop.Watch(_socket, this);

    private void Forget()
    {
        _isForgotten = true;
        Loop.Forget(_socket);
    }

    private sealed class Step(Action run) : ILoopItem
    {
        public void Run() => run();
    }
}
