using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Node.Interfaces.Admin.Views;

namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Combines a request with the settings of the running backup, and rejects a harmful change unless it is
/// confirmed.</summary>
internal sealed class BackupChange
{
    private readonly ContinuousBackupRequest _request;
    private readonly BackupSettings? _running;

    public BackupChange(ContinuousBackupRequest request, BackupSettings? running)
    {
        const int min = ContinuousBackupRequest.RetentionSecondsMin, max = ContinuousBackupRequest.RetentionSecondsMax;
        (_request, _running) = (request, running);
        Location = request.Location ?? running?.Location ?? "";
        KeyFile = request.IsEncrypted == false ? null : request.KeyFile ?? running?.KeyFile;
        if (!IsAbsolute(Location) && !Repository.IsS3(Location))
            throw AdminProblem.BadBody($"location '{Location}': must be an absolute path or an s3:// URL");
        if (request.KeyFile is not null && !IsAbsolute(request.KeyFile))
            throw AdminProblem.BadBody($"keyFile '{request.KeyFile}': must be an absolute path");
        if (request is { IsEncrypted: false, KeyFile: not null } || (request.IsEncrypted == true && KeyFile is null))
            throw AdminProblem.BadBody("isEncrypted: must be true with a keyFile, and false without one");
        if (request.RetentionSeconds is < min or > max)
            throw AdminProblem.BadBody($"retentionSeconds {request.RetentionSeconds}: must be from {min} to {max}");
        if (running?.KeyFile is not null && KeyFile is null)
            RequireConfirmation($"the backup is encrypted, but {Location} would receive all data unencrypted");

        static bool IsAbsolute(string path) => Path.IsPathFullyQualified(path) && !path.Contains('\0');
    }

    public string Location { get; }

    public string? KeyFile { get; }

    /// <summary>Only reads the repository.</summary>
    public async Task<BackupSettings> ResolveAsync(Repository repository, long nowMs, CancellationToken stop)
    {
        var head = await repository.TryReadHeadAsync(stop);
        var keptMs = _running?.Location == Location ? _running.RetentionMs : head?.Notes?.RetentionMs;
        var retentionMs = _request.RetentionSeconds * 1000L ?? _running?.RetentionMs ?? keptMs
            ?? ContinuousBackupRequest.DefaultRetentionSeconds * 1000L;
        // Release 1.3.0 did not store the retention in the repository.
        if (keptMs is null && head is not null && (await repository.LoadAsync(stop)).Catalog.Windows() is [_, ..] all)
            keptMs = nowMs - all[0].FromUnixMs;
        if (retentionMs < keptMs)
        {
            RequireConfirmation($"{Location} keeps {Phrases.Duration(keptMs.Value / 1000.0)} of history, and a "
                + $"retention of {Phrases.Duration(retentionMs / 1000.0)} deletes everything before "
                + RestoreWindow.Format(nowMs - retentionMs));
        }
        return new BackupSettings(Location, retentionMs, KeyFile, nowMs);
    }

    private void RequireConfirmation(string harm)
    {
        if (_request.IsConfirmed != true)
        {
            throw AdminProblem.Refused($"{harm}. Nothing was changed; to confirm the change, make it with "
                + "`ctl backup start` and --yes, or set isConfirmed in the request");
        }
    }
}
