using System.Globalization;
using ShardStore.Node.Interfaces.Server;

namespace ShardStore.Node.Hosting;

/// <summary>Counts the error replies that an application notices. Cluster clients follow redirects by themselves, and
/// every move causes some, so they would hide the real errors. The errors of a tenant above its maximum rate or
/// its storage quota must not look like a node that degrades.</summary>
internal static class ClientErrors
{
    public static long CountOf(ErrorCounts errors) => errors.Lines()
        .Where(line => !line.StartsWith("errorstat_MOVED:", StringComparison.Ordinal)
            && !line.StartsWith("errorstat_ASK:", StringComparison.Ordinal)
            && !line.StartsWith("errorstat_SHARDSTORE.THROTTLED:", StringComparison.Ordinal))
        .Sum(line => long.Parse(line.AsSpan(line.LastIndexOf('=') + 1), CultureInfo.InvariantCulture))
        - errors.QuotaCount;
}
