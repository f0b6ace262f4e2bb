using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Security.Authentication;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Network.Tls;

/// <summary>TLS between nodes, where both sides show a certificate. One that is not taken does not end the handshake:
/// the other side would only see a closed connection, and is to be told why.</summary>
internal sealed class TlsPeers(TlsStore store)
{
    // While a cluster is switched over: who did not speak TLS, and is dialled without it the next time.
    private readonly ConcurrentDictionary<string, byte> _plain = [];

    private bool IsSwitching => store.Options.Peers == TlsDemand.Optional;

    /// <summary>For who has dialled. Returns why the peer must not be talked to, or null.</summary>
    public async Task<string?> DialAsync(LoopSocket socket, HostPort address, CancellationToken cancel)
    {
        if (IsSwitching && _plain.TryRemove(address.ToString(), out _))
            return null;
        try
        {
            var tls = await socket.SecureAsync(
                (tls, stream) => stream.AuthenticateAsClientAsync(store.Current.AsPeer(tls, address.Host)),
                cancel);
            return tls.Objection;
        }
        catch (Exception failure) when (failure is AuthenticationException or IOException or SocketException)
        {
            if (IsSwitching)
                _plain.TryAdd(address.ToString(), 0);
            return $"no TLS at {address} ({failure.Message.ReplaceLineEndings(" ")})";
        }
    }

    /// <summary>For who was dialled; the same.</summary>
    public async Task<string?> AcceptAsync(LoopSocket socket, CancellationToken cancel)
    {
        if (!await socket.IsTlsNextAsync(cancel))
            return IsSwitching ? null : "this cluster requires TLS between nodes (--tls-peers)";
        try
        {
            var tls = await socket.SecureAsync(
                (tls, stream) => stream.AuthenticateAsServerAsync(store.Current.AsServer(tls, asks: true)),
                cancel);
            return tls.Objection;
        }
        catch (AuthenticationException failure)
        {
            return $"the TLS handshake failed ({failure.Message.ReplaceLineEndings(" ")})";
        }
    }
}
