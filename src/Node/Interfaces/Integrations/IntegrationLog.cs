using Microsoft.Extensions.Logging;

namespace ShardStore.Node.Interfaces.Integrations;

/// <summary>Log messages about those whom a node tells how it is.</summary>
internal static partial class IntegrationLog
{
    [LoggerMessage(EventId = 6001, Level = LogLevel.Error, Message = "Failed to compute the response to agent checks")]
    public static partial void AgentFailed(ILogger logger, Exception failure);

    [LoggerMessage(EventId = 6002, Level = LogLevel.Warning, Message = "Failed to accept an agent check: {Reason}")]
    public static partial void AgentNotAnswered(ILogger logger, string reason);

    [LoggerMessage(EventId = 6003, Level = LogLevel.Trace, Message = "An agent check disconnected: {Reason}")]
    public static partial void AgentLeft(ILogger logger, string reason);

    [LoggerMessage(EventId = 6004, Level = LogLevel.Error, Message = "Failed to evaluate alerts")]
    public static partial void AlertsFailed(ILogger logger, Exception failure);

    [LoggerMessage(EventId = 6005, Level = LogLevel.Warning,
        Message = "Failed to send alerts to {Receiver}: {Reason}; retrying until it succeeds")]
    public static partial void AlertsNotTaken(ILogger logger, string receiver, string reason);

    [LoggerMessage(EventId = 6006, Level = LogLevel.Information, Message = "{Receiver} is accepting alerts again")]
    public static partial void AlertsTaken(ILogger logger, string receiver);

    [LoggerMessage(EventId = 6007, Level = LogLevel.Debug, Message = "Failed to record which alerts were sent")]
    public static partial void AlertsNotRecorded(ILogger logger);

    [LoggerMessage(EventId = 6008, Level = LogLevel.Warning,
        Message = "Failed to export metrics to {Receiver}: {Reason}; retrying at the next interval")]
    public static partial void MetricsNotTaken(ILogger logger, string receiver, string reason);

    [LoggerMessage(EventId = 6009, Level = LogLevel.Information, Message = "{Receiver} accepts metrics again")]
    public static partial void MetricsTaken(ILogger logger, string receiver);

    [LoggerMessage(EventId = 6010, Level = LogLevel.Warning, Message = "Failed to export metrics: {Reason}")]
    public static partial void MetricsUnknown(ILogger logger, string reason);

    [LoggerMessage(EventId = 6011, Level = LogLevel.Warning, Message = "{Warning}")]
    public static partial void VariableIgnored(ILogger logger, string warning);
}
