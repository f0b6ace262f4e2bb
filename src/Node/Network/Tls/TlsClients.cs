using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Network.Tls;

/// <summary>Where and how clients are served that speak TLS.</summary>
public sealed class TlsClients
{
    private const string CommonNameOid = "2.5.4.3";

    private readonly TlsStore _store;

    internal TlsClients(TlsStore store, IPEndPoint listen) => (_store, Listen) = (store, listen);

    public IPEndPoint Listen { get; }

    /// <summary>The port in use, once it is listened on.</summary>
    public int Port { get; internal set; }

    /// <summary>Performs the handshake, and returns why the client must not be served, or null. A rejected certificate
    /// does not abort the handshake, so that the client can be given the reason. The key exchange runs before this
    /// method first yields.</summary>
    internal async Task<string?> GreetAsync(LoopSocket socket, CancellationToken cancel)
    {
        var demand = _store.Options.AuthClients;
        var tls = await socket.SecureAsync(
            (tls, stream) => stream.AuthenticateAsServerAsync(
                _store.Current.AsServer(tls, asks: demand != TlsDemand.No)),
            cancel).ConfigureAwait(false);
        if (tls is { Shown: { } verified, Objection: null } && _store.Options.AuthClientsUser == CertificateUser.Cn)
            tls.UserName = UserNameOf(verified);
        return demand == TlsDemand.Yes || tls.Shown is not null ? tls.Objection : null;
    }

    /// <summary>Returns null unless the subject has exactly one common name. The names of users are bytes, with one
    /// character for each.</summary>
    private static string? UserNameOf(X509Certificate2 certificate)
    {
        string?[] names = [.. certificate.SubjectName.EnumerateRelativeDistinguishedNames()
            .Where(part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonNameOid)
            .Select(part => part.GetSingleElementValue())];
        return names is [{ } name] ? Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(name)) : null;
    }
}
