using ShardStore.Engine;
using ShardStore.Storage;

namespace ShardStore.Cli.Backup;

/// <summary>The directory that `ctl backup --to` has written.</summary>
internal sealed class FolderSource(string path, BackupManifest manifest, WorkProgress progress) : IRestoreSource
{
    private int _verified;

    public string ClusterId => manifest.ClusterId;

    public DateTimeOffset Time => manifest.Started;

    public VersionBound Versions => new(0, manifest.Started.ToUnixTimeMilliseconds());

    public bool HasMetadata => File.Exists(Path.Combine(path, BackupMetadata.FileNameOf(manifest)));

    /// <summary>Reports a missing or truncated file at once. The content is checked when a shard is inspected.
    /// </summary>
    public static FolderSource Open(string path, string? keyFile, WorkProgress progress)
    {
        var manifest = BackupFolder.OpenToRead(path, BackupFolder.ReadKey(keyFile));
        foreach (var shard in manifest.Shards)
            StoredBackup.Open(Path.Combine(path, shard.File), shard, manifest.Key).Dispose();
        return new FolderSource(path, manifest, progress);
    }

    public BackupMetadata ReadMetadata() => BackupMetadata.Read(path, manifest) ?? throw new BackupException(
        $"--from '{path}': contains no users and no policy ({BackupMetadata.FileNameOf(manifest)}); "
        + "backups include them since release 1.2.0. Omit the --with options to restore the keys");

    public Task<IReadOnlyList<SourceShard>> PrepareAsync(string directory, CancellationToken stop) =>
        Task.FromResult<IReadOnlyList<SourceShard>>([.. manifest.Shards.Select(shard => new SourceShard(
            new ShardRange(shard.Shard, shard.FirstSlot, shard.LastSlot), shard.TotalBytes,
            visitor => InspectAsync(shard, directory, visitor, stop),
            () => UnpackAsync(shard, directory, store => store.ContentHash, stop)))]);

    public void Dispose()
    {
    }

    private Task<UnpackedShard> UnpackAsync(
        BackedShard shard, string directory, Func<IKeyValueStore, ulong> hashOf, CancellationToken stop) =>
        UnpackedShard.OpenAsync(
            (Path.Combine(path, shard.File), manifest.Key), shard, Path.Combine(directory, $"{shard.Shard}"), hashOf,
            stop);

    /// <summary>The file is checked while it is unpacked. If both fail, the check names the place in the file.
    /// </summary>
    private async Task<UnpackedShard> InspectAsync(
        BackedShard shard, string directory, IRecordVisitor visitor, CancellationToken stop)
    {
        var unpacking = Task.Run(() => UnpackAsync(shard, directory, store => store.ComputeContentHash(visitor), stop));
        try
        {
            await StoredBackup.CheckSumAsync(Path.Combine(path, shard.File), (manifest, shard), stop);
        }
        catch
        {
            await ((Task)unpacking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (unpacking.IsCompletedSuccessfully)
                (await unpacking).Dispose();
            throw;
        }
        var unpacked = await unpacking;
        if (Interlocked.Increment(ref _verified) == manifest.Shards.Count)
            progress.Say($"{_verified} files verified: backup of cluster {ClusterId}, {Time:yyyy-MM-dd HH:mm:ss} UTC");
        return unpacked;
    }
}
