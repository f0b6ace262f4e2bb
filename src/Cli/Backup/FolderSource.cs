using ShardStore.Engine;

namespace ShardStore.Cli.Backup;

/// <summary>The directory that `ctl backup --to` has written.</summary>
internal sealed class FolderSource(string path, BackupManifest manifest) : IRestoreSource
{
    public string ClusterId => manifest.ClusterId;

    public DateTimeOffset Time => manifest.Started;

    public VersionBound Versions => new(0, manifest.Started.ToUnixTimeMilliseconds());

    public bool HasMetadata => File.Exists(Path.Combine(path, BackupMetadata.FileNameOf(manifest)));

    /// <summary>Checks all files.</summary>
    public static async Task<FolderSource> OpenAsync(string path, WorkProgress progress, CancellationToken stop)
    {
        var manifest = BackupFolder.OpenToRead(path);
        progress.Begin("checking files", manifest.Shards.Sum(shard => shard.FileBytes));
        foreach (var shard in manifest.Shards)
        {
            await StoredBackup.CheckAsync(
                Path.Combine(path, shard.File), (manifest, shard), bytes => progress.Add(bytes), stop);
        }
        progress.Say($"{manifest.Shards.Count} files verified: backup of cluster {manifest.ClusterId}, "
            + $"{manifest.Started:yyyy-MM-dd HH:mm:ss} UTC");
        return new FolderSource(path, manifest);
    }

    public BackupMetadata ReadMetadata() => BackupMetadata.Read(path, manifest) ?? throw new BackupException(
        $"--from '{path}': contains no users and no policy ({BackupMetadata.FileNameOf(manifest)}); "
        + "backups include them since release 1.2.0. Omit the --with options to restore the keys");

    public Task<IReadOnlyList<SourceShard>> PrepareAsync(string directory, CancellationToken stop) =>
        Task.FromResult<IReadOnlyList<SourceShard>>([.. manifest.Shards.Select(shard => new SourceShard(
            new ShardRange(shard.Shard, shard.FirstSlot, shard.LastSlot), shard.TotalBytes,
            () => UnpackedShard.OpenAsync(
                Path.Combine(path, shard.File), shard, Path.Combine(directory, $"{shard.Shard}"), stop)))]);

    public void Dispose()
    {
    }
}
