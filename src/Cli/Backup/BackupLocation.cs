using ShardStore.Cli.Backup.Continuous;
using ShardStore.Node.Control.Archive;

namespace ShardStore.Cli.Backup;

/// <summary>A backup, and the time in it. Without a time, the newest one is meant.</summary>
internal sealed record BackupLocation(string Path, string? KeyFile, long? AtMs)
{
    public async Task<IRestoreSource> OpenAsync(WorkProgress progress, CancellationToken stop)
    {
        if (Repository.IsAt(Path))
            return await RepositorySource.OpenAsync(this, progress, stop);
        var folder = FolderSource.Open(Path, KeyFile, progress);
        return AtMs is null || AtMs == folder.Time.ToUnixTimeMilliseconds() ? folder
            : throw new BackupException($"--from '{Path}': is a single backup from {folder.Time:u}; "
                + "--at needs a repository of `ctl backup start`");
    }
}
