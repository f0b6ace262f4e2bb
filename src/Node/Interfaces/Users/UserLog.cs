using Microsoft.Extensions.Logging;

namespace ShardStore.Node.Interfaces.Users;

internal static partial class UserLog
{
    [LoggerMessage(5200, LogLevel.Warning, "The cluster's users differ from {Files} for: {Users}. The cluster's users "
        + "stay in effect. Change them with ACL SETUSER, or restart one node with --reset-users to apply the file")]
    public static partial void Differs(ILogger log, string files, string users);

    [LoggerMessage(5201, LogLevel.Warning,
        "The cluster did not require a password; applied {Files}, so all nodes now require a login")]
    public static partial void Closed(ILogger log, string files);

    [LoggerMessage(5202, LogLevel.Warning,
        "Reset the cluster's users from {Files}; remove --reset-users, or the next start will reset them again")]
    public static partial void Reset(ILogger log, string files);

    [LoggerMessage(5203, LogLevel.Warning, "Failed to apply {Files} to the cluster, and will retry: {Reason}")]
    public static partial void NotApplied(ILogger log, string files, string reason);

    [LoggerMessage(5207, LogLevel.Information, "Applied the changes in {Files} to the cluster's users")]
    public static partial void Changed(ILogger log, string files);

    [LoggerMessage(5208, LogLevel.Warning,
        "Failed to record the users that this node was started with, so its next start may apply them again: {Reason}")]
    public static partial void NotRecorded(ILogger log, string reason);

    [LoggerMessage(5209, LogLevel.Error,
        "This node rejects clients until it reaches a controller, because another node has newer users")]
    public static partial void Missed(ILogger log);

    [LoggerMessage(5204, LogLevel.Warning, "Ignoring {Reason}")]
    public static partial void FileIgnored(ILogger log, string reason);

    [LoggerMessage(5205, LogLevel.Warning, "--users-file '{Path}' does not define the default user, so clients need no "
        + "password; add 'user default off' to the file, or set --password-file")]
    public static partial void DefaultOpen(ILogger log, string path);
}
