using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Network.Tls;

/// <summary>Makes an identity of what the files hold, or says which of them is wrong.</summary>
internal static class CertificateReader
{
    private static ReadOnlySpan<byte> PemBegin => "-----BEGIN "u8;

    /// <exception cref="CertificateException">They do not go together, or would be refused by others.</exception>
    public static TlsIdentity Read(CertificateFiles files, TlsOptions options)
    {
        var password = Encoding.UTF8.GetString(files.KeyPassword).TrimEnd('\r', '\n');
        var authorities = Authorities(files, options);
        var (own, between) = IsPem(files.Certificate)
            ? FromPem(files, options, password)
            : FromPfx(files, options, password);
        CheckTime(own, options);
        // Without a look at the network for what is missing.
        var context = SslStreamCertificateContext.Create(own, between, offline: true);
        if (CertificateUsage.Problem(context, options) is { } misuse)
            throw new CertificateException($"{Named(options)}: {misuse}");
        var identity = new TlsIdentity(context, authorities);
        if ((options.Peers != TlsDemand.No || options.Admin) && identity.Problem() is { } problem)
            throw new CertificateException($"{Named(options)}: {problem}, so other nodes would reject it");
        if (options is { Peers: not TlsDemand.No, Names.Count: > 0 } && !CertificateValidator.Bears(own, options.Names))
        {
            throw new CertificateException($"{Named(options)}: names neither {string.Join(" nor ", options.Names)}, so "
                + "other nodes would reject it");
        }
        return identity;
    }

    /// <summary>Certificates of a PEM file that has at least one.</summary>
    public static X509Certificate2Collection ReadAuthorities(string setting, string path, byte[] pem)
    {
        var found = new X509Certificate2Collection();
        try
        {
            found.ImportFromPem(Encoding.UTF8.GetString(pem));
        }
        catch (CryptographicException failure)
        {
            throw new CertificateException($"--{setting} '{path}': {failure.Message}", failure);
        }
        return found.Count > 0
            ? found
            : throw new CertificateException($"--{setting} '{path}': contains no certificate; it must be a PEM file");
    }

    private static X509Certificate2Collection Authorities(CertificateFiles files, TlsOptions options) =>
        options.CaFile is { } path ? ReadAuthorities("tls-ca-file", path, files.Authorities) : [];

    private static bool IsPem(ReadOnlySpan<byte> bytes) => bytes.IndexOf(PemBegin) >= 0;

    private static (X509Certificate2 Own, X509Certificate2Collection Between) FromPem(
        CertificateFiles files, TlsOptions options, string password)
    {
        var text = Encoding.UTF8.GetString(files.Certificate);
        var key = options.KeyFile is null ? text : Encoding.UTF8.GetString(files.Key);
        try
        {
            var own = PemIdentity.Read(text, key, password);
            var between = new X509Certificate2Collection();
            between.ImportFromPem(text);
            between.RemoveAt(0);
            return (own, between);
        }
        catch (CryptographicException failure)
        {
            throw new CertificateException($"{Named(options)}: {failure.Message.ReplaceLineEndings(" ")}", failure);
        }
    }

    private static (X509Certificate2 Own, X509Certificate2Collection Between) FromPfx(
        CertificateFiles files, TlsOptions options, string password)
    {
        try
        {
            var all = X509CertificateLoader.LoadPkcs12Collection(files.Certificate, password);
            var own = all.FirstOrDefault(certificate => certificate.HasPrivateKey)
                ?? throw new CertificateException($"{Named(options)}: contains no certificate with a private key");
            all.Remove(own);
            return (own, all);
        }
        catch (CryptographicException failure)
        {
            throw new CertificateException(
                $"{Named(options)}: is neither PEM nor a PFX file that the password in --tls-key-password-file opens "
                + "and that has an RSA or ECDSA key", failure);
        }
    }

    private static void CheckTime(X509Certificate2 own, TlsOptions options)
    {
        var now = DateTime.Now;
        if (now < own.NotBefore || now > own.NotAfter)
        {
            throw new CertificateException(
                $"{Named(options)}: is valid only from {own.NotBefore.ToUniversalTime():u} to "
                + $"{own.NotAfter.ToUniversalTime():u}");
        }
    }

    private static string Named(TlsOptions options) => options.KeyFile is null
        ? $"--tls-cert-file '{options.CertFile}'"
        : $"--tls-cert-file '{options.CertFile}' with --tls-key-file '{options.KeyFile}'";
}

/// <summary>Certificate files that cannot be used. One line: which file, why, and what it needs.</summary>
public sealed class CertificateException(string message, Exception? cause = null) : IOException(message, cause);
