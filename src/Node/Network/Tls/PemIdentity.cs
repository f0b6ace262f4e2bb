using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace ShardStore.Node.Network.Tls;

/// <summary>Joins a PEM certificate with its key. The library reports most failures as a mismatch, so the real reason
/// is worked out here.</summary>
internal static class PemIdentity
{
    private const string Rsa = "1.2.840.113549.1.1.1";
    private const string Ecdsa = "1.2.840.10045.2.1";
    private const string EncryptedPkcs8 = "-----BEGIN ENCRYPTED PRIVATE KEY-----";

    /// <exception cref="CryptographicException">The message says why the two cannot be used.</exception>
    public static X509Certificate2 Read(string certificate, string key, string password)
    {
        if ((AlgorithmProblem(certificate) ?? FormatProblem(key, password)) is { } problem)
            throw new CryptographicException(problem);
        var isEncrypted = key.Contains(EncryptedPkcs8, StringComparison.Ordinal);
        try
        {
            return isEncrypted
                ? X509Certificate2.CreateFromEncryptedPem(certificate, key, password)
                : X509Certificate2.CreateFromPem(certificate, key);
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            throw new CryptographicException(KeyProblem(key, isEncrypted ? password : null), failure);
        }
    }

    private static string? AlgorithmProblem(string certificate)
    {
        using var first = X509Certificate2.CreateFromPem(certificate);
        var name = first.GetKeyAlgorithm() switch
        {
            Rsa or Ecdsa => null,
            "1.3.101.112" => "Ed25519",
            "1.3.101.113" => "Ed448",
            "1.2.840.113549.1.1.10" => "RSA-PSS",
            "1.2.840.10040.4.1" => "DSA",
            var other => other,
        };
        return name is null ? null : $"{name} keys are not supported; use a certificate with an RSA or ECDSA key";
    }

    private static string? FormatProblem(string key, string password)
    {
        if (Has("Proc-Type: 4,ENCRYPTED"))
        {
            return "the key uses the traditional OpenSSL encryption, which is not supported; convert it to PKCS#8 with "
                + "'openssl pkcs8 -topk8 -in OLD.key -out NEW.key'";
        }
        if (Has("-----BEGIN OPENSSH PRIVATE KEY-----"))
            return "the key is in OpenSSH format; convert it with 'ssh-keygen -p -m PKCS8 -f KEY'";
        if (!Has("PRIVATE KEY-----"))
            return "no private key in PEM format was found; set --tls-key-file to a PEM file with the key";
        return Has(EncryptedPkcs8) && password.Length == 0 ? "the key is encrypted; set --tls-key-password-file" : null;

        bool Has(string marker) => key.Contains(marker, StringComparison.Ordinal);
    }

    private static string KeyProblem(string key, string? password)
    {
        using var rsa = RSA.Create();
        using var ecdsa = ECDsa.Create();
        if (CanImport(rsa, key, password) || CanImport(ecdsa, key, password))
            return "the key does not match the first certificate in the file";
        return password is null
            ? "the key is corrupt, or is neither an RSA nor an ECDSA key"
            : "the password in --tls-key-password-file does not decrypt the key, or it is neither RSA nor ECDSA";
    }

    private static bool CanImport(AsymmetricAlgorithm algorithm, string key, string? password)
    {
        try
        {
            if (password is null)
                algorithm.ImportFromPem(key);
            else
                algorithm.ImportFromEncryptedPem(key, password);
            return true;
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException)
        {
            return false;
        }
    }
}
