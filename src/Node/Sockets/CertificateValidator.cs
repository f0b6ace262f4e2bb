using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace ShardStore.Node.Sockets;

/// <summary>Says in words why a certificate is not taken.</summary>
internal static class CertificateValidator
{
    /// <summary>Trusts these authorities and nobody else, and asks nobody: an address in a certificate must not make a
    /// node connect to it.</summary>
    public static X509ChainPolicy PolicyOf(X509Certificate2Collection authorities)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(authorities);
        return policy;
    }

    /// <summary>Null for a certificate of a trusted authority; names are the caller's business.</summary>
    public static string? ProblemOf(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (certificate is null)
            return "no certificate was presented";
        return errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) ? ProblemOf(certificate, chain) : null;
    }

    public static string ProblemOf(X509Certificate certificate, X509Chain? chain)
    {
        var states = chain?.ChainStatus ?? [];
        var shown = $"certificate \"{certificate.Subject}\"";
        if (Has(states, X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot))
            return $"{shown} is not signed by a trusted CA";
        if (Has(states, X509ChainStatusFlags.NotTimeValid))
            return $"{shown} is valid from {Time(chain!, oldest: false)} to {Time(chain!, oldest: true)} only";
        if (Has(states, X509ChainStatusFlags.NotValidForUsage))
            return $"{shown} lacks the required extended key usage (clientAuth to connect, serverAuth to serve)";
        return $"{shown} is not valid: {string.Join("; ", states.Select(state => state.StatusInformation.Trim()))}";
    }

    /// <summary>Whether a certificate bears one of these names or addresses.</summary>
    public static bool Bears(X509Certificate2 certificate, IEnumerable<string> names)
    {
        var own = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(extension => extension.EnumerateDnsNames()).ToArray();
        return names.Any(name => own.Contains(name, StringComparer.OrdinalIgnoreCase)
            || (Uri.CheckHostName(name) != UriHostNameType.Unknown && certificate.MatchesHostname(name)));
    }

    private static bool Has(X509ChainStatus[] states, X509ChainStatusFlags flags) =>
        states.Any(state => (state.Status & flags) != 0);

    /// <summary>The time in which all certificates of the chain are valid.</summary>
    private static string Time(X509Chain chain, bool oldest)
    {
        var all = chain.ChainElements.Select(element => element.Certificate);
        var time = oldest
            ? all.Min(certificate => certificate.NotAfter)
            : all.Max(certificate => certificate.NotBefore);
        return time.ToUniversalTime().ToString("yyyy-MM-dd HH:mm'Z'", CultureInfo.InvariantCulture);
    }
}
