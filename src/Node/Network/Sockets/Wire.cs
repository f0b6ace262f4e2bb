using System.Net.Sockets;

namespace ShardStore.Node.Network.Sockets;

/// <summary>A socket that does not block, with TLS over it or without. For one user at a time.</summary>
internal sealed class Wire(Socket socket, TlsSession? tls = null) : IDisposable
{
    public Socket Socket => socket;

    public bool IsSecure => tls is not null;

    /// <inheritdoc cref="IClientSocket.CertificateUser"/>
    public string? CertificateUser => tls?.UserName;

    /// <summary>0 at the end.</summary>
    public int Receive(Memory<byte> into, out SocketError error) => tls is null
        ? socket.Receive(into.Span, SocketFlags.None, out error)
        : tls.Receive(into, out error);

    /// <summary>After WouldBlock the next call must begin with the same bytes.</summary>
    public int Send(ReadOnlyMemory<byte> bytes, out SocketError error) => tls is null
        ? socket.Send(bytes.Span, SocketFlags.None, out error)
        : tls.Send(bytes, out error);

    /// <summary>Whether a read that brought so much was the last for now.</summary>
    public bool IsEmptied(int count, int room) => count < room && tls?.IsEmptied != false;

    /// <summary>Ends the TLS session, and leaves the socket to the caller.</summary>
    public Socket Detach()
    {
        tls?.Dispose();
        return socket;
    }

    public void Dispose() => Detach().Dispose();
}
