using System.Net.Security;
using ShardStore.Cli.Settings;
using ShardStore.Node;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Cli.Access;

/// <summary>TLS at client ports: it believes whom it believes at admin ports, and has a certificate to show where a
/// node asks for one.</summary>
internal sealed class ClientTls
{
    private static readonly Setting<string> CertFile = TlsSettings.CertFile with
    {
        Help = "Client certificate for nodes that require one, followed by any intermediate certificates (PEM), or a "
            + "PFX file that also contains the key.",
    };

    private readonly SslStreamCertificateContext? _own;

    private ClientTls(SslStreamCertificateContext? own) => _own = own;

    /// <summary>What its certificate comes from.</summary>
    public static IReadOnlyList<Setting> OfCertificate { get; } =
        [CertFile, TlsSettings.KeyFile, TlsSettings.KeyPasswordFile];

    public bool HasCertificate => _own is not null;

    /// <exception cref="CertificateException">A file cannot be used.</exception>
    public static ClientTls Read(SettingValues values) =>
        new(ReadCertificate(values, TlsSettings.CertFile, TlsSettings.KeyFile, TlsSettings.KeyPasswordFile));

    /// <summary>Returns null if no certificate is given.</summary>
    /// <exception cref="CertificateException">A file cannot be used.</exception>
    public static SslStreamCertificateContext? ReadCertificate(
        SettingValues values, Setting<string> certificate, Setting<string> key, Setting<string> keyPassword)
    {
        var options = new TlsOptions
        {
            CertFile = TlsSettings.FileOf(values, certificate),
            KeyFile = TlsSettings.FileOf(values, key),
            KeyPasswordFile = TlsSettings.FileOf(values, keyPassword),
        };
        if (options.CertFile is not null)
        {
            var own = CertificateReader.Read(CertificateFiles.Read(options), options);
            return own.AsClient("").ClientCertificateContext;
        }
        return options.KeyFile is null ? null
            : throw new UsageException(values.Refusal(key, $"needs --{certificate.Name}"));
    }

    /// <param name="host">What the other's certificate must bear; null: whoever connects says it.</param>
    public SslClientAuthenticationOptions For(string? host)
    {
        var options = AdminTrust.Options;
        options.TargetHost = host;
        options.ClientCertificateContext = _own;
        return options;
    }
}
