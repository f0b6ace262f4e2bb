using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>The PEM files for an OTLP collector: the CA to trust, and the certificate and key to present.</summary>
internal sealed class OtlpTlsFiles
{
    private readonly PemFile? _ca;
    private readonly PemFile? _certificate;
    private readonly PemFile? _key;

    private OtlpTlsFiles(PemFile? ca, PemFile? certificate, PemFile? key) =>
        (_ca, _certificate, _key) = (ca, certificate, key);

    /// <summary>Returns null if no file is named.</summary>
    /// <exception cref="UsageException">A file is missing or invalid.</exception>
    public static OtlpTlsFiles? Of(OtlpVariables variables)
    {
        var (ca, certificate, key) = (Named("CERTIFICATE"), Named("CLIENT_CERTIFICATE"), Named("CLIENT_KEY"));
        if (key is not null && certificate is null)
            throw new UsageException($"{key.Variable}: needs OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE");
        if (ca is null && certificate is null)
            return null;
        var files = new OtlpTlsFiles(ca, certificate, key);
        _ = files.Read();
        return files;

        PemFile? Named(string option) =>
            variables.Text(variables.NameOf(option)) is { } path ? new PemFile(variables.NameOf(option), path) : null;
    }

    /// <exception cref="UsageException">A file is missing or invalid.</exception>
    public SslClientAuthenticationOptions Read()
    {
        var options = new SslClientAuthenticationOptions();
        if (_ca is not null)
        {
            options.CertificateChainPolicy = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                DisableCertificateDownloads = true,
            };
            options.CertificateChainPolicy.CustomTrustStore.AddRange(_ca.Certificates());
            options.RemoteCertificateValidationCallback = Network.Sockets.CertificateValidator.AcceptsServer;
        }
        if (_certificate is not null)
        {
            var chain = _certificate.Certificates();
            var own = (_key ?? _certificate).Load(
                "an unencrypted PEM key that matches the client certificate",
                key => X509Certificate2.CreateFromPem(chain[0].ExportCertificatePem(), key));
            options.ClientCertificateContext = SslStreamCertificateContext.Create(own, chain, offline: true);
        }
        return options;
    }

    private sealed record PemFile(string Variable, string Path)
    {
        public X509Certificate2Collection Certificates() => Load("a PEM certificate", text =>
        {
            var certificates = new X509Certificate2Collection();
            certificates.ImportFromPem(text);
            return certificates.Count > 0 ? certificates : throw new CryptographicException();
        });

        public T Load<T>(string expected, Func<string, T> parse)
        {
            try
            {
                return parse(File.ReadAllText(Path));
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                throw new UsageException($"{Variable}: cannot read '{Path}': {failure.Message}");
            }
            catch (Exception failure) when (failure is CryptographicException or ArgumentException)
            {
                throw new UsageException($"{Variable}: '{Path}' must contain {expected}");
            }
        }
    }
}
