using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using ShardStore.Node.Network.Sockets;
using ShardStore.Node.Network.Tls;

namespace ShardStore.Node.Tests.Tls;

/// <summary>An authority of its own in a folder that goes with it.</summary>
internal sealed class TestCertificates : IDisposable
{
    private readonly string _path = Directory.CreateTempSubdirectory("shardstore-tls-").FullName;

    public TestCertificates()
    {
        // The CA that the folder would create does not allow intermediates.
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=test CA", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(OfCa);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var root = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(9));
        File.WriteAllText(Path.Combine(_path, "ca.crt"), root.ExportCertificatePem() + "\n");
        File.WriteAllText(Path.Combine(_path, "ca.key"), key.ExportPkcs8PrivateKeyPem());
        Folder = CertificateFolder.Open(_path, TimeSpan.FromDays(2));
        foreach (var name in new[] { "n1", "n2", "client" })
            Folder.Issue(name, ["127.0.0.1"]);
    }

    public static X509Extension OfCa => X509BasicConstraintsExtension.CreateForCertificateAuthority();

    public static X509Extension ServerOnly =>
        new X509EnhancedKeyUsageExtension([new Oid(CertificateUsage.ServerAuthentication)], critical: false);

    public CertificateFolder Folder { get; }

    public string At(string file) => Folder.At(file);

    public TlsOptions OptionsOf(string name) => new()
    {
        CertFile = At($"{name}.crt"),
        KeyFile = At($"{name}.key"),
        CaFile = At("ca.crt"),
        Peers = TlsDemand.Yes,
    };

    /// <summary>What a client with the certificate of that name connects with; null: with none.</summary>
    public SslClientAuthenticationOptions ClientOptions(string? name, SslProtocols protocols = SslProtocols.None)
    {
        var authority = X509CertificateLoader.LoadCertificateFromFile(At("ca.crt"));
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "127.0.0.1",
            EnabledSslProtocols = protocols,
            CertificateChainPolicy = CertificateValidator.PolicyOf([authority]),
        };
        if (name is not null)
        {
            var own = X509Certificate2.CreateFromPemFile(At($"{name}.crt"), At($"{name}.key"));
            var chain = new X509Certificate2Collection();
            chain.ImportFromPemFile(At($"{name}.crt"));
            options.ClientCertificateContext = SslStreamCertificateContext.Create(own, chain, offline: true);
        }
        return options;
    }

    /// <summary>A certificate whose time is over.</summary>
    public void IssueExpired(string name) =>
        CertificateFolder.Open(_path, TimeSpan.FromMinutes(-30)).Issue(name, ["127.0.0.1"]);

    /// <summary>One that is good for a server only.</summary>
    public void IssueForServer(string name) => Issue(name, "ca", ServerOnly);

    /// <summary>Writes a certificate for 127.0.0.1, followed by that of its signer if that is an intermediate CA.
    /// </summary>
    public void Issue(string name, string signer, params X509Extension[] extensions)
    {
        using var authority = X509Certificate2.CreateFromPemFile(At($"{signer}.crt"), At($"{signer}.key"));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(System.Net.IPAddress.Loopback);
        foreach (var extension in extensions.Append(names.Build()))
            request.CertificateExtensions.Add(extension);
        using var certificate = request.Create(
            authority, authority.NotBefore, authority.NotAfter, RandomNumberGenerator.GetBytes(8));
        var chain = signer == "ca" ? "" : File.ReadAllText(At($"{signer}.crt"));
        File.WriteAllText(At($"{name}.crt"), certificate.ExportCertificatePem() + "\n" + chain);
        File.WriteAllText(At($"{name}.key"), key.ExportPkcs8PrivateKeyPem());
    }

    public void Dispose() => Directory.Delete(_path, recursive: true);
}
