using Microsoft.Extensions.Logging;
using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Hosting;

/// <summary>The controller's and the host's log messages.</summary>
internal static partial class ControllerLog
{
    [LoggerMessage(EventId = 4001, Level = LogLevel.Warning, Message =
        "The event loop did not respond within {Seconds} s")]
    public static partial void LoopSlow(ILogger logger, double seconds);

    [LoggerMessage(EventId = 4002, Level = LogLevel.Information, Message = "A move was not started: {Reason}")]
    public static partial void MoveRefused(ILogger logger, string reason);

    [LoggerMessage(EventId = 4003, Message = "Shard {Shard}: {Role} in term {Term}")]
    public static partial void RoleChanged(ILogger logger, LogLevel level, ulong shard, string role, ulong term);

    [LoggerMessage(EventId = 4016, Level = LogLevel.Information, Message = "Serving clients on {Endpoint}")]
    public static partial void Serving(ILogger logger, string endpoint);

    [LoggerMessage(EventId = 4018, Level = LogLevel.Warning,
        Message = "{Endpoint} accepts unencrypted remote connections; enable TLS for it")]
    public static partial void OpenToOthers(ILogger logger, string endpoint);

    [LoggerMessage(EventId = 4019, Level = LogLevel.Information, Message = "Waiting: {Reason}")]
    public static partial void FoundersMissing(ILogger logger, string reason);

    [LoggerMessage(EventId = 4030, Level = LogLevel.Information,
        Message = "Waiting for other initial nodes to bootstrap the cluster; there is no connection to {Addresses}. "
            + "If they will not start and hold no data, run `shardstore ctl bootstrap` against this node")]
    public static partial void AwaitingInitialNodes(ILogger logger, string addresses);

    [LoggerMessage(EventId = 4031, Level = LogLevel.Warning,
        Message = "--replicas {Asked} only applies to a new cluster; the replica count is {Count} (see ctl replicas)")]
    public static partial void ReplicaCountDiffers(ILogger logger, int asked, int count);

    [LoggerMessage(EventId = 4040, Level = LogLevel.Critical, Message = "Conflicting clusters: {What}")]
    public static partial void ClusterConflict(ILogger logger, string what);

    [LoggerMessage(EventId = 4017, Level = LogLevel.Warning, Message = "Stalled: {What}")]
    public static partial void Stalled(ILogger logger, string what);

    [LoggerMessage(EventId = 4004, Level = LogLevel.Error, Message = "Group {Group}: {Doing} failed")]
    public static partial void BackgroundFailed(ILogger logger, ulong group, string doing, Exception failure);

    [LoggerMessage(EventId = 4061, Level = LogLevel.Warning,
        Message = "Failed to compress the data in {Directory}, which stays readable and is retried: {Problem}")]
    public static partial void SealingFailed(ILogger logger, string directory, string problem);

    [LoggerMessage(EventId = 4008, Level = LogLevel.Warning,
        Message = "The forecast model is not in use; falling back to the baselines: {Problem}")]
    public static partial void ModelUnusable(ILogger logger, string problem);

    [LoggerMessage(EventId = 4015, Level = LogLevel.Information, Message = "{Step} of model {Number}: {Reason}")]
    public static partial void ModelMoved(ILogger logger, ModelStep step, long number, string reason);

    [LoggerMessage(EventId = 4006, Level = LogLevel.Error, Message = "A balancing round failed")]
    public static partial void RoundFailed(ILogger logger, Exception failure);

    [LoggerMessage(EventId = 4060, Level = LogLevel.Error, Message = "A step of the automatic scaling failed")]
    public static partial void ScalingFailed(ILogger logger, Exception failure);

    [LoggerMessage(EventId = 4007,
        Message = "An event loop iteration took {TurnMs} ms ({CpuMs} ms of CPU, {PausedMs} ms of garbage collection, "
            + "{CompilingMs} ms of compiling), of which {PartMs} ms were spent on: {Part}")]
    public static partial void TurnSlow(
        ILogger logger, LogLevel level, long turnMs, long cpuMs, long pausedMs, long compilingMs, long partMs,
        string part);

    [LoggerMessage(EventId = 4009, Level = LogLevel.Warning,
        Message = "{Directory}: {Free} bytes free, less than the reserve of {Reserve}; rejecting writes")]
    public static partial void DiskLow(ILogger logger, string directory, long free, long reserve);

    [LoggerMessage(EventId = 4010, Level = LogLevel.Warning,
        Message = "{Directory}: {Free} bytes free; accepting writes again")]
    public static partial void DiskHasRoom(ILogger logger, string directory, long free);

    [LoggerMessage(EventId = 4011, Level = LogLevel.Error, Message = "{Directory}: free space unknown: {Reason}")]
    public static partial void SpaceUnknown(ILogger logger, string directory, string reason);

    [LoggerMessage(EventId = 4012, Level = LogLevel.Error,
        Message = "The log is waiting for disk space, and no writes are acknowledged until then: {Reason}")]
    public static partial void LogWaits(ILogger logger, string reason);

    [LoggerMessage(EventId = 4013, Level = LogLevel.Error, Message = "Corrupt data on disk: {What}")]
    public static partial void DamageFound(ILogger logger, string what);

    [LoggerMessage(EventId = 4014, Level = LogLevel.Warning, Message = "Repaired: {What}")]
    public static partial void DamageRepaired(ILogger logger, string what);

    [LoggerMessage(EventId = 4005, Level = LogLevel.Critical, Message = "The node is stopping: {Reason}")]
    public static partial void Fatal(ILogger logger, string reason, Exception failure);

    [LoggerMessage(121, LogLevel.Warning, "Recovering from a lost majority: {Shards} shards continue on this node")]
    public static partial void Recovering(ILogger logger, int shards);

    [LoggerMessage(4041, LogLevel.Warning, "This node was removed from its cluster; emptying {Directory} to rejoin")]
    public static partial void Rejoining(ILogger logger, string directory);

    [LoggerMessage(4049, LogLevel.Warning,
        "The cluster already exists, but {Directory} has none of its data; rejoining as a new node")]
    public static partial void RejoiningEmpty(ILogger logger, string directory);

    [LoggerMessage(4042, LogLevel.Information, "Could not ask {Member} whether this node was removed: {Reason}")]
    public static partial void RemovalUnknown(ILogger logger, string member, string reason);
}
