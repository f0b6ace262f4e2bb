using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ShardStore.Node.Network.Tls;

/// <summary>An authority in a folder, and the certificates it has signed, each as NAME.crt and NAME.key (PEM). A node
/// may read them while they are replaced.</summary>
internal sealed class CertificateFolder
{
    public const string AuthorityName = "ca";

    private const int AuthorityFactor = 10;
    private const int SerialBytes = 16;

    // Clocks differ: what is valid here must be valid there at once.
    private static readonly TimeSpan Before = TimeSpan.FromHours(1);

    private readonly X509Certificate2 _authority;
    private readonly TimeSpan _valid;

    private CertificateFolder(string path, TimeSpan valid)
    {
        (Path, _valid) = (path, valid);
        _authority = File.Exists(At("ca.key")) ? ReadAuthority() : MakeAuthority();
    }

    public string Path { get; }

    /// <exception cref="IOException">The folder cannot be written, or what is there is no authority.</exception>
    public static CertificateFolder Open(string path, TimeSpan valid)
    {
        try
        {
            Directory.CreateDirectory(path);
            return new CertificateFolder(path, valid);
        }
        catch (UnauthorizedAccessException refused)
        {
            throw new IOException($"--to '{path}': {refused.Message}", refused);
        }
    }

    public string At(string file) => System.IO.Path.Combine(Path, file);

    /// <summary>Makes a certificate for a server and client of that name.</summary>
    public void Issue(string name, IReadOnlyList<string> hosts)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, critical: true));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(
            [new Oid(CertificateUsage.ServerAuthentication), new Oid(CertificateUsage.ClientAuthentication)],
            critical: false));
        request.CertificateExtensions.Add(NamesOf(name, hosts));
        request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            _authority, includeKeyIdentifier: true, includeIssuerAndSerial: false));
        var until = DateTimeOffset.UtcNow + _valid;
        using var certificate = request.Create(
            _authority, DateTimeOffset.UtcNow - Before, until < _authority.NotAfter ? until : _authority.NotAfter,
            RandomNumberGenerator.GetBytes(SerialBytes));
        Write(name, certificate, key);
    }

    private static X509Extension NamesOf(string name, IReadOnlyList<string> hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        foreach (var host in hosts.Where(host => host != name))
        {
            if (IPAddress.TryParse(host, out var address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }
        return names.Build();
    }

    private X509Certificate2 ReadAuthority()
    {
        try
        {
            return X509Certificate2.CreateFromPemFile(At("ca.crt"), At("ca.key"));
        }
        catch (CryptographicException failure)
        {
            throw new IOException(
                $"{Path}: ca.crt and ca.key are not a CA ({failure.Message}); remove both, or set another directory "
                + "with --to", failure);
        }
    }

    private X509Certificate2 MakeAuthority()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=ShardStore authority", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, true, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(
            X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        var now = DateTimeOffset.UtcNow;
        var authority = request.CreateSelfSigned(now - Before, now + (_valid * AuthorityFactor));
        Write(AuthorityName, authority, key);
        return authority;
    }

    private void Write(string name, X509Certificate2 certificate, ECDsa key)
    {
        // The key first: what has a certificate has a key, too, if this is cut short.
        Write(name + ".key", key.ExportPkcs8PrivateKeyPem(), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        Write(name + ".crt", certificate.ExportCertificatePem(),
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
    }

    /// <summary>Whole or not at all.</summary>
    private void Write(string file, string text, UnixFileMode mode)
    {
        var next = At("." + file);
        File.Delete(next);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = mode;
        using (var writer = new StreamWriter(next, options))
            writer.WriteLine(text);
        File.Move(next, At(file), overwrite: true);
    }
}
