using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ShardStore.Node.Network.Sockets;
using TlsSession = ShardStore.Node.Network.Sockets.TlsSession;

namespace ShardStore.Node.Network.Tls;

/// <summary>A certificate with its key, and the authorities that others are judged by. Never changed, only replaced as
/// a whole.</summary>
internal sealed class TlsIdentity(SslStreamCertificateContext certificate, X509Certificate2Collection authorities)
{
    private const SslProtocols Protocols = SslProtocols.Tls12 | SslProtocols.Tls13;
    private const string NotedWhy = "TlsClients and TlsPeers act on what the session has noted.";

    public X509Certificate2 Certificate => certificate.TargetCertificate;

    /// <summary>Of the certificate and the CAs that have signed it.</summary>
    public X509Certificate2 FirstToExpire => field ??= FindFirstToExpire();

    /// <summary>For who was connected to. A certificate that is not taken is noted in the session, and whoever made it
    /// says so to the other side before anything else is exchanged: a handshake that breaks off tells nobody why.
    /// </summary>
    [SuppressMessage("Security", "CA5359", Justification = NotedWhy)]
    public SslServerAuthenticationOptions AsServer(TlsSession session, bool asks) => new()
    {
        ServerCertificateContext = certificate,
        ClientCertificateRequired = asks,
        // A resumed session remembers the client's certificate but not its intermediates, so it cannot be validated.
        AllowTlsResume = !asks,
        EnabledSslProtocols = Protocols,
        CertificateChainPolicy = NewPolicy(),
        RemoteCertificateValidationCallback = session.Note,
    };

    /// <summary>For the admin API, whose callers show no certificate.</summary>
    public SslServerAuthenticationOptions AsHttps() => new()
    {
        ServerCertificateContext = certificate,
        EnabledSslProtocols = Protocols,
        ApplicationProtocols = [SslApplicationProtocol.Http11],
    };

    /// <summary>For a node that connects to another; the same.</summary>
    [SuppressMessage("Security", "CA5359", Justification = NotedWhy)]
    public SslClientAuthenticationOptions AsPeer(TlsSession session, string host)
    {
        var options = AsClient(host);
        options.RemoteCertificateValidationCallback = session.Note;
        return options;
    }

    /// <summary>For who shows its own certificate, and breaks the handshake off when it does not take the other's, or
    /// that does not bear the host.</summary>
    public SslClientAuthenticationOptions AsClient(string host) => new()
    {
        TargetHost = host,
        ClientCertificateContext = certificate,
        EnabledSslProtocols = Protocols,
        CertificateChainPolicy = NewPolicy(),
        RemoteCertificateValidationCallback = CertificateValidator.AcceptsServer,
    };

    /// <summary>Null when an authority of ours has signed the certificate, else why not.</summary>
    public string? Problem()
    {
        using var chain = NewChain();
        return CertificateValidator.Verify(Certificate, chain);
    }

    private X509Certificate2 FindFirstToExpire()
    {
        using var chain = NewChain();
        chain.Build(Certificate);
        return chain.ChainElements.Select(each => each.Certificate).Prepend(Certificate).MinBy(each => each.NotAfter)!;
    }

    private X509Chain NewChain()
    {
        var chain = new X509Chain { ChainPolicy = NewPolicy() };
        foreach (var between in certificate.IntermediateCertificates)
            chain.ChainPolicy.ExtraStore.Add(between);
        return chain;
    }

    private X509ChainPolicy NewPolicy() => CertificateValidator.PolicyOf(authorities);
}
