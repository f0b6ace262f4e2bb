using ShardStore.Storage;
using ShardStore.Storage.Files;

namespace ShardStore.Cli.Backup;

/// <summary>Writes the keys of a backup into a cluster, which may have any other number of nodes and shards: the keys
/// go in as a client's. All files are checked before the first byte is written; then shard by shard is unpacked,
/// written and read back.</summary>
internal sealed class RestoreRun(RestoreOptions options, WorkProgress progress)
{
    private readonly RestoreTally _tally = new();

    public async Task<RestoreReport> RunAsync(CancellationToken stop)
    {
        var manifest = BackupFolder.OpenToRead(options.Directory);
        var metadata = new MetadataRestore(options, manifest, progress);
        await CheckFilesAsync(manifest, stop);
        var intoCluster = await BackupRun.ClusterIdAsync(options.Admin, stop);
        await using var first = await RestoreTarget.ConnectAsync(options.Admin, options.Tls, progress, stop);
        await using var target = new TargetDatabases(first);
        await CheckEmptyAsync(target, stop);
        await metadata.BeginAsync(stop);
        progress.Begin("restoring", manifest.Shards.Sum(shard => shard.TotalBytes));
        var temporary = Directory.CreateDirectory(
            Path.Combine(options.TemporaryDirectory, $"shardstore-restore-{Guid.NewGuid():N}"));
        try
        {
            foreach (var shard in manifest.Shards)
                await RestoreAsync(target, shard, Path.Combine(temporary.FullName, $"{shard.Shard}"), stop);
        }
        finally
        {
            DiskFileSystem.Instance.DeleteDirectory(temporary.FullName);
        }
        return ReportOf(manifest, intoCluster, await metadata.FinishAsync(stop));
    }

    private async Task CheckFilesAsync(BackupManifest manifest, CancellationToken stop)
    {
        progress.Begin("checking files", manifest.Shards.Sum(shard => shard.FileBytes));
        foreach (var shard in manifest.Shards)
        {
            await StoredBackup.CheckAsync(
                Path.Combine(options.Directory, shard.File), (manifest, shard), bytes => progress.Add(bytes), stop);
        }
        progress.Say($"{manifest.Shards.Count} files verified: backup of cluster {manifest.ClusterId}, "
            + $"{manifest.Started:yyyy-MM-dd HH:mm:ss} UTC");
    }

    private async Task CheckEmptyAsync(TargetDatabases target, CancellationToken stop)
    {
        if (!await target.HoldKeysAsync(stop))
            return;
        if (!options.Merge)
        {
            throw new BackupException($"{options.Admin}: this cluster contains keys; restore into an empty one, or use "
                + "--merge to overwrite the keys that are in the backup and keep the others");
        }
        progress.Say("merging into a cluster that contains keys; keys in the backup overwrite existing ones");
    }

    private async Task RestoreAsync(TargetDatabases target, BackedShard shard, string directory, CancellationToken stop)
    {
        using var unpacked = await UnpackedShard.OpenAsync(
            Path.Combine(options.Directory, shard.File), shard, directory, stop);
        var (written, expired) = (_tally.Written, _tally.Expired);
        // What the checkpoint takes beside the users' bytes passes too, so that the end is at 100 %.
        var userBytes = Math.Max(1, unpacked.Store.LiveBytes);
        foreach (var database in Enumerable.Range(0, Databases.CountMax).Where(n => unpacked.Store.CountOf(n).Keys > 0))
        {
            var restore = new ShardRestore(await target.OpenAsync((ulong)database, stop), _tally, options.Verify,
                bytes => progress.Add((long)(bytes / (double)userBytes * shard.TotalBytes)));
            await restore.WriteAsync(unpacked.Store, stop);
            await restore.ReadBackAsync(unpacked.Store, shard.Shard, stop);
        }
        progress.Part(_ => $"shard {shard.Shard}: {_tally.Written - written} keys written and read back, "
            + $"{_tally.Expired - expired} expired");
    }

    private RestoreReport ReportOf(BackupManifest manifest, string intoCluster, int usersRestored) => new()
    {
        Directory = options.Directory,
        FromClusterId = manifest.ClusterId,
        IntoClusterId = intoCluster,
        BackupStarted = manifest.Started,
        Shards = manifest.Shards.Count,
        KeysWritten = _tally.Written,
        KeysExpired = _tally.Expired,
        KeysReadBack = _tally.ReadBack,
        ValuesCompared = options.Verify,
        UsersRestored = usersRestored,
        PolicyRestored = options.WithPolicy,
        UserBytes = _tally.UserBytes,
        Seconds = progress.Seconds,
    };
}
