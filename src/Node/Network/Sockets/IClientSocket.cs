using System.Net;
using System.Net.Sockets;

namespace ShardStore.Node.Network.Sockets;

/// <summary>The non-blocking byte stream of one client. Only its loop may receive, send or close.</summary>
internal interface IClientSocket
{
    (EndPoint? Remote, EndPoint? Local) EndPoints { get; }
    bool IsSecure { get; }

    /// <summary>The user that the client's verified certificate names, if certificates log clients in.</summary>
    string? CertificateUser => null;

    /// <summary>The file descriptor, or -1 if there is none.</summary>
    int Descriptor => -1;

    /// <summary>There may be bytes to receive, or the end of the stream.</summary>
    bool IsReadable { get; }

    /// <summary>The bytes that wait in the kernel, as far as that is known.</summary>
    int AvailableBytes => 0;

    /// <summary>The client has closed its side, possibly after bytes that have not been received yet.</summary>
    bool IsHungUp { get; }

    /// <summary>Whether the client has closed both directions, and not only its own. Finding that out may take a round
    /// trip, after which the connection is visited again.</summary>
    bool IsClientGone();

    /// <summary>Returns 0 at the end of the stream.</summary>
    int Receive(Memory<byte> into, out SocketError error);

    /// <summary>After WouldBlock, the next call must begin with the same bytes.</summary>
    int Send(ReadOnlyMemory<byte> bytes, out SocketError error);

    /// <param name="failure">The internal error that ended the connection, if there was one.</param>
    void Close(Exception? failure);
}
