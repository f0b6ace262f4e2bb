using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace ShardStore.Node.Network.Sockets;

/// <summary>TLS over a socket that does not block, with calls like a socket's. Everything happens on the caller's
/// thread; for one caller at a time.</summary>
internal sealed class TlsSession : IDisposable
{
    /// <summary>Encrypted at once, and so the most that waits here for a slow reader.</summary>
    private const int BatchBytesMax = 32 * 1024;

    /// <summary>The first byte of who begins a handshake.</summary>
    public const byte HandshakeRecord = 0x16;

    /// <summary>Reads after one that found no whole record.</summary>
    private const int CautiousReads = 64;

    private static readonly CancellationToken s_atOnce = new(canceled: true);

    private readonly SocketStream _socket;
    private readonly SslStream _stream;
    private Task? _greeting;
    private ValueTask<int> _arrival;
    private bool _isWaiting;
    // The first may come before the other side has sent anything.
    private int _cautiousReads = 1;
    // Encrypted, and told as sent only when the socket has taken it all.
    private int _underWay;

    public TlsSession(Socket socket)
    {
        _socket = new SocketStream(socket);
        _stream = new SslStream(_socket);
    }

    /// <summary>Why the certificate of the other side must not be taken, or null. For who made the handshake to act
    /// on.</summary>
    public string? Objection { get; private set; }

    /// <summary>What the other side has shown.</summary>
    public X509Certificate2? Shown { get; private set; }

    /// <inheritdoc cref="IClientSocket.CertificateUser"/>
    public string? UserName { get; set; }

    /// <summary>Goes on with the handshake as far as there is something to read; false until it is over.</summary>
    /// <exception cref="AuthenticationException">The other side speaks no TLS, or was refused, or refuses.</exception>
    public bool Greet(Func<SslStream, Task> begin)
    {
        _socket.OnReadable();
        _greeting ??= begin(_stream);
        if (!_greeting.IsCompleted)
            return false;
        // It has ended: this waits for nothing, and throws the failure itself.
        _greeting.GetAwaiter().GetResult();
        return true;
    }

    /// <summary>Notes the certificate and what speaks against it, and lets the handshake go on.</summary>
    public bool Note(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        Shown = certificate as X509Certificate2;
        Objection = CertificateValidator.ProblemOf(certificate, chain, errors);
        return true;
    }

    /// <summary>Nothing is left in the socket, nor here after a read that left room.</summary>
    public bool IsEmptied => _socket.IsEmptied;

    /// <summary>As a socket's.</summary>
    public int Receive(Memory<byte> into, out SocketError error)
    {
        _socket.OnReadable();
        error = SocketError.WouldBlock;
        try
        {
            if (_cautiousReads > 0 && !HasArrived())
                return 0;
            var read = _stream.ReadAsync(into, s_atOnce);
            var count = read.IsCompleted
                ? read.GetAwaiter().GetResult() : throw new IOException("the other side began a second handshake");
            error = SocketError.Success;
            return count;
        }
        catch (OperationCanceledException)
        {
            // The part of a record that is there stays in the stream. To be told so costs more than to ask first.
            _cautiousReads = CautiousReads;
            return 0;
        }
        catch (Exception broken) when (broken is IOException or SocketException)
        {
            error = SocketError.ConnectionReset;
            return 0;
        }
    }

    /// <summary>Asks for a record with an empty read, which may wait: it holds no memory of the caller's.</summary>
    private bool HasArrived()
    {
        if (!_isWaiting)
            Expect(_stream.ReadAsync(Memory<byte>.Empty));
        _isWaiting = !_arrival.IsCompleted;
        if (_isWaiting)
            return false;
        _cautiousReads--;
        _arrival.GetAwaiter().GetResult();
        return true;
    }

    /// <summary>As a socket's. After WouldBlock the next call must begin with the same bytes.</summary>
    public int Send(ReadOnlyMemory<byte> bytes, out SocketError error)
    {
        if (_underWay == 0 && !TryEncrypt(bytes[..Math.Min(bytes.Length, BatchBytesMax)]))
        {
            error = SocketError.ConnectionReset;
            return 0;
        }
        if (!Flush(out error))
            return 0;
        var sent = _underWay;
        _underWay = 0;
        return sent;
    }

    /// <summary>What the handshake left to send; false when the socket takes no more now.</summary>
    public bool Flush(out SocketError error) => (error = _socket.SendUnsent()) == SocketError.Success;

    /// <summary>Says that nothing follows, if there is room to.</summary>
    public void Dispose()
    {
        if (_stream.IsAuthenticated && _underWay == 0)
            _ = EndAsync();
        _stream.Dispose();
    }

    private void Expect(ValueTask<int> arrival) => _arrival = arrival;

    private bool TryEncrypt(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            // At once: the stream below takes everything. A loop must not wait for it.
            var write = _stream.WriteAsync(bytes);
            if (!write.IsCompleted)
                return false;
            write.GetAwaiter().GetResult();
            _underWay = bytes.Length;
            return true;
        }
        catch (Exception broken) when (broken is IOException or SocketException)
        {
            return false;
        }
    }

    private async Task EndAsync() =>
        await _stream.ShutdownAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
