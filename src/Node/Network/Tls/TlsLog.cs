using Microsoft.Extensions.Logging;

namespace ShardStore.Node.Network.Tls;

internal static partial class TlsLog
{
    [LoggerMessage(5100, LogLevel.Information, "TLS certificate \"{Subject}\", valid until {Until:u}")]
    public static partial void Loaded(ILogger log, string subject, DateTime until);

    [LoggerMessage(5101, LogLevel.Warning,
        "Failed to reload the TLS files, so the previous ones stay in use: {Reason}")]
    public static partial void Kept(ILogger log, string reason);

    [LoggerMessage(5104, LogLevel.Warning,
        "TLS certificate \"{Subject}\" expires at {Until:u}; replace its files")]
    public static partial void EndsSoon(ILogger log, string subject, DateTime until);

    [LoggerMessage(5103, LogLevel.Information, "Admin API on https://{Endpoint}/")]
    public static partial void AdminListening(ILogger log, string endpoint);

    [LoggerMessage(5105, LogLevel.Warning, "{Warning}")]
    public static partial void Ignored(ILogger log, string warning);

    [LoggerMessage(5102, LogLevel.Warning, "Refused TLS client {Endpoint}: {Reason}")]
    public static partial void Refused(ILogger log, string endpoint, string reason);
}
