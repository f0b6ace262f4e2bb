using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using ShardStore.Node.Network.Sockets;

namespace ShardStore.Node.Network.Tls;

/// <summary>Whom this process believes at admin ports that speak https: one process talks to one cluster.</summary>
public static class AdminTrust
{
    private static string? s_authorityFile = Environment.GetEnvironmentVariable("SHARDSTORE_TLS_CA_FILE");

    /// <summary>PEM file with the cluster's authorities; null or empty: those that the machine trusts.</summary>
    public static string? AuthorityFile
    {
        get => Volatile.Read(ref s_authorityFile);
        set => Volatile.Write(ref s_authorityFile, value);
    }

    /// <summary>For an HTTP client. The file is read at each handshake, and so may change.</summary>
    internal static SslClientAuthenticationOptions Options => AuthorityFile is { Length: > 0 } path
        ? new()
        {
            // Only gathers what the node has sent; it is judged below.
            CertificateChainPolicy = CertificateValidator.PolicyOf([]),
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                Objection(path, certificate, chain, errors) is { } why ? throw new AuthenticationException(why) : true,
        }
        : new();

    private static string? Objection(string path, X509Certificate? shown, X509Chain? sent, SslPolicyErrors errors)
    {
        if (shown is not X509Certificate2 certificate)
            return "no certificate was presented";
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
            return $"certificate \"{certificate.Subject}\" does not match the host name";
        using var chain = new X509Chain
        {
            ChainPolicy = CertificateValidator.PolicyOf(CertificateReader.ReadAuthorities("ca", path, ReadFile(path))),
        };
        chain.ChainPolicy.ExtraStore.AddRange(sent?.ChainPolicy.ExtraStore ?? []);
        return CertificateValidator.Verify(certificate, chain);
    }

    private static byte[] ReadFile(string path)
    {
        try
        {
            return File.ReadAllBytes(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new AuthenticationException($"--ca '{path}': {failure.Message}", failure);
        }
    }
}
