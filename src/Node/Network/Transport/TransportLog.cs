using Microsoft.Extensions.Logging;

namespace ShardStore.Node.Network.Transport;

internal static partial class TransportLog
{
    [LoggerMessage(100, LogLevel.Information, "Listening for peers on {Endpoint}")]
    public static partial void Listening(ILogger log, string endpoint);

    [LoggerMessage(101, LogLevel.Information, "Connected to {Node} at {Endpoint}")]
    public static partial void Connected(ILogger log, string node, string endpoint);

    [LoggerMessage(102, LogLevel.Warning, "Lost the connection to {Node}: {Reason}")]
    public static partial void Lost(ILogger log, string node, string reason);

    [LoggerMessage(103, LogLevel.Warning, "Refused peer {Endpoint}: {Reason}")]
    public static partial void Refused(ILogger log, string endpoint, string reason);

    [LoggerMessage(105, LogLevel.Error, "{Node} at {Endpoint} rejects this node: {Reason}")]
    public static partial void TurnedAway(ILogger log, string node, string endpoint, string reason);

    [LoggerMessage(106, LogLevel.Warning, "Failed to accept a peer connection: {Reason}. Retrying")]
    public static partial void AcceptFailed(ILogger log, string reason);

    [LoggerMessage(104, LogLevel.Error, "The connection to {Node} failed unexpectedly")]
    public static partial void Failed(ILogger log, string node, Exception error);
}
