using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace ShardStore.Node.Network.Tls;

/// <summary>Checks that a certificate allows what it is configured for. A usage extension that is absent allows
/// everything (RFC 5280, sections 4.2.1.3 and 4.2.1.12).</summary>
internal static class CertificateUsage
{
    public const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    public const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";
    private const string AnyUsage = "2.5.29.37.0";

    /// <summary>Returns why the other side would reject the certificate, or null.</summary>
    public static string? Problem(SslStreamCertificateContext context, TlsOptions options)
    {
        // Options without any listener belong to a command-line tool, which only acts as a client.
        var isClient = options.Peers != TlsDemand.No || !options.IsUsed;
        // TLS libraries apply the extended key usages of an intermediate CA to everything below it.
        foreach (var certificate in context.IntermediateCertificates.Prepend(context.TargetCertificate))
        {
            if (options.IsUsed && !Allows(certificate, ServerAuthentication))
                return Lacks(certificate, "extended key usage serverAuth", "to accept TLS connections");
            if (isClient && !Allows(certificate, ClientAuthentication))
                return Lacks(certificate, "extended key usage clientAuth", "to connect to nodes");
        }
        return MayHandshake(context.TargetCertificate) ? null
            : Lacks(context.TargetCertificate, "key usage digitalSignature", "for a TLS handshake");
    }

    private static bool Allows(X509Certificate2 certificate, string usage) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().All(
            extension => extension.EnhancedKeyUsages[usage] is not null
                || extension.EnhancedKeyUsages[AnyUsage] is not null);

    private static bool MayHandshake(X509Certificate2 certificate)
    {
        // Older RSA certificates list only keyEncipherment, and OpenSSL accepts them.
        using var rsa = certificate.GetRSAPublicKey();
        var enough = X509KeyUsageFlags.DigitalSignature | (rsa is null ? 0 : X509KeyUsageFlags.KeyEncipherment);
        return certificate.Extensions.OfType<X509KeyUsageExtension>().All(usage => (usage.KeyUsages & enough) != 0);
    }

    private static string Lacks(X509Certificate2 certificate, string usage, string purpose) =>
        $"certificate \"{certificate.Subject}\" lacks the {usage}, which is required {purpose}";
}
