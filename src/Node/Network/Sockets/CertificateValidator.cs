using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace ShardStore.Node.Network.Sockets;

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
        return errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) && !ReachesTrustAnchor(chain)
            ? ProblemOf(certificate, chain)
            : null;
    }

    /// <summary>Null if the certificate is valid under the chain's policy.</summary>
    public static string? Verify(X509Certificate2 certificate, X509Chain chain) =>
        chain.Build(certificate) || ReachesTrustAnchor(chain) ? null : ProblemOf(certificate, chain);

    /// <summary>The validation callback of a client whose CA file may contain only an intermediate CA.</summary>
    public static bool AcceptsServer(
        object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        errors == SslPolicyErrors.None
        || (errors == SslPolicyErrors.RemoteCertificateChainErrors && ReachesTrustAnchor(chain));

    private static string ProblemOf(X509Certificate certificate, X509Chain? chain)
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

    /// <summary>.NET trusts only self-signed certificates, and reports a partial chain or an untrusted root for one
    /// that leads to a trusted intermediate CA. It still checks every signature, period and usage below that CA.
    /// </summary>
    private static bool ReachesTrustAnchor(X509Chain? chain)
    {
        for (var depth = 0; depth < chain?.ChainElements.Count; depth++)
        {
            var element = chain.ChainElements[depth];
            var isAnchor = depth > 0 && chain.ChainPolicy.CustomTrustStore
                .Any(trusted => trusted.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span));
            var tolerated = isAnchor ? X509ChainStatusFlags.PartialChain : X509ChainStatusFlags.NoError;
            if (Has(element.ChainElementStatus, ~tolerated))
                return false;
            if (isAnchor)
                return true;
        }
        return false;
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
