using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Warns before a node's TLS certificate expires, after which no new connection to it succeeds.</summary>
internal static class CertificateAlerts
{
    public static IEnumerable<AlertView> Of(ClusterReading reading) =>
        from node in reading.View.Nodes
        let expiry = reading.Known(node.Number)?.Utilization.Certificate ?? default
        where expiry.IsDueAt(reading.UnixMs)
        let hasExpired = reading.UnixMs / 1000 > expiry.AtUnixS
        select new AlertView
        {
            Kind = "certificateExpiry",
            Severity = hasExpired ? "error" : "warning",
            Text = $"{node.Name}: its TLS certificate or a CA of it {(hasExpired ? "expired" : "expires")} at "
                + $"{DateTimeOffset.FromUnixTimeSeconds(expiry.AtUnixS):u}",
            SinceUnixMs = expiry.DueUnixS * 1000L,
            Node = node.Name,
        };
}
