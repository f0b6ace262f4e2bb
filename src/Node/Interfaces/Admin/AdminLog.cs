using Microsoft.Extensions.Logging;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Log messages of the admin API.</summary>
internal static partial class AdminLog
{
    [LoggerMessage(EventId = 5001, Level = LogLevel.Information, Message = "Admin API listening on http://{EndPoint}/")]
    public static partial void Listening(ILogger logger, string endPoint);

    [LoggerMessage(EventId = 5002, Level = LogLevel.Error, Message = "{Method} {Path} failed")]
    public static partial void Failed(ILogger logger, string method, string path, Exception failure);

    [LoggerMessage(EventId = 5003, Level = LogLevel.Warning, Message = "Failed to count overloads")]
    public static partial void OverloadsFailed(ILogger logger, Exception failure);

    [LoggerMessage(EventId = 5004, Level = LogLevel.Debug, Message = "Postponed counting overloads: {Reason}")]
    public static partial void OverloadsLater(ILogger logger, string reason);
}
