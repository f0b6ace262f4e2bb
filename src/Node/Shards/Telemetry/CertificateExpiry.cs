namespace ShardStore.Node.Shards.Telemetry;

/// <summary>When the first certificate in the chain of a node's own certificate expires. Both times are in Unix
/// seconds, and 0 for a node without TLS.</summary>
/// <param name="AtUnixS">The end of its validity.</param>
/// <param name="DueUnixS">From this time on, an operator must be warned.</param>
public readonly record struct CertificateExpiry(uint AtUnixS, uint DueUnixS)
{
    private static readonly TimeSpan s_notice = TimeSpan.FromDays(14);

    /// <summary>Tools such as cert-manager renew a certificate when a third of its lifetime is left, so a short-lived
    /// one is due only after that.</summary>
    public static CertificateExpiry Of(DateTimeOffset notBefore, DateTimeOffset notAfter)
    {
        var quarter = (notAfter - notBefore) / 4;
        return new(SecondsOf(notAfter), SecondsOf(notAfter - (quarter < s_notice ? quarter : s_notice)));
    }

    public bool IsDueAt(long unixMs) => AtUnixS > 0 && unixMs / 1000 >= DueUnixS;

    private static uint SecondsOf(DateTimeOffset time) => uint.CreateSaturating(time.ToUnixTimeSeconds());
}
