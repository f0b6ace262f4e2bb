using ShardStore.Node.Archive;

namespace ShardStore.Node.Admin.Contracts;

/// <summary>GET /api/v1/backups/continuous. All fields but the first two are left out while no backup is
/// running.</summary>
public sealed record ContinuousBackupView(bool IsRunning, long UnixMs)
{
    public string? Location { get; init; }

    public long? RetentionSeconds { get; init; }

    public bool? IsEncrypted { get; init; }

    /// <summary>The periods that can be restored, oldest first.</summary>
    public IReadOnlyList<RestoreWindow>? Windows { get; init; }

    /// <summary>The age of the newest restorable time, or of the backup if there is none yet.</summary>
    public double? AgeSeconds { get; init; }

    public bool? IsBehind { get; init; }

    public string? Problem { get; init; }

    internal static ContinuousBackupView Of(ArchiveProgress? progress, long nowMs) => new(progress is not null, nowMs)
    {
        Location = progress?.Settings.Location,
        RetentionSeconds = progress?.Settings.RetentionMs / 1000,
        IsEncrypted = progress is null ? null : progress.Settings.KeyFile is not null,
        Windows = progress?.Windows,
        AgeSeconds = progress?.AgeMs(nowMs) / 1000.0,
        IsBehind = progress is null ? null : progress.AgeMs(nowMs) > ContinuousBackup.AgeMsMax,
        Problem = progress?.Problem,
    };
}

/// <summary>PUT /api/v1/backups/continuous. The paths are those on the nodes.</summary>
public sealed record ContinuousBackupRequest(
    string Location, int RetentionSeconds = ContinuousBackupRequest.DefaultRetentionSeconds, string? KeyFile = null)
{
    public const int DefaultRetentionSeconds = 7 * 86_400;
    public const int RetentionSecondsMin = 60;
    public const int RetentionSecondsMax = 3_650 * 86_400;
}
