using System.Text.Json.Serialization;
using ShardStore.Node.Control.Archive;

namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>GET /api/v1/backups/continuous. While no backup is running, it has only the first two fields, and a
/// problem if the node's settings ask for one.</summary>
public sealed record ContinuousBackupView(bool IsRunning, long UnixMs)
{
    public string? Location { get; init; }

    public long? RetentionSeconds { get; init; }

    public bool? IsEncrypted { get; init; }

    /// <summary>The path of the key on the nodes.</summary>
    public string? KeyFile { get; init; }

    /// <summary>The periods that can be restored, oldest first.</summary>
    public IReadOnlyList<RestoreWindow>? Windows { get; init; }

    /// <summary>The age of the newest restorable time, or of the backup if there is none yet.</summary>
    public double? AgeSeconds { get; init; }

    public bool? IsBehind { get; init; }

    /// <summary>The cluster's data does not continue the repository's, so the backup needs another one.</summary>
    public bool? HasDiverged { get; init; }

    public string? Problem { get; init; }

    internal static ContinuousBackupView Of(ArchiveProgress? progress, long nowMs) => new(progress is not null, nowMs)
    {
        Location = progress?.Settings.Location,
        RetentionSeconds = progress?.Settings.RetentionMs / 1000,
        IsEncrypted = progress is null ? null : progress.Settings.KeyFile is not null,
        KeyFile = progress?.Settings.KeyFile,
        Windows = progress?.Windows,
        AgeSeconds = progress?.AgeMs(nowMs) / 1000.0,
        IsBehind = progress?.IsBehind(nowMs),
        HasDiverged = progress?.HasDiverged,
        Problem = progress?.Problem,
    };
}

/// <summary>PUT /api/v1/backups/continuous. The paths are those on the nodes. Fields that are left out keep the values
/// of the running backup.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ContinuousBackupRequest(
    string? Location = null, int? RetentionSeconds = null, string? KeyFile = null)
{
    public const int DefaultRetentionSeconds = 7 * 86_400;
    public const int RetentionSecondsMin = 60;
    public const int RetentionSecondsMax = 3_650 * 86_400;

    /// <summary>False ends the encryption.</summary>
    public bool? IsEncrypted { get; init; }

    /// <summary>Allows a change that shortens the retention or ends the encryption.</summary>
    public bool? IsConfirmed { get; init; }
}
