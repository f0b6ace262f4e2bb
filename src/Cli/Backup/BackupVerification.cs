using ShardStore.Cli.Backup.Continuous;
using ShardStore.Node.Control.Archive;

namespace ShardStore.Cli.Backup;

/// <summary>What `ctl backup verify --json` prints. <paramref name="Keys"/> are those at
/// <paramref name="Time"/>.</summary>
internal sealed record VerificationReport(
    string From, string ClusterId, DateTimeOffset Time, int Shards, long Keys, IReadOnlyList<RestoreWindow> Windows);

/// <summary>Does everything that a restore does before it writes keys, and also reads the objects for all other
/// times.</summary>
internal static class BackupVerification
{
    public static async Task<VerificationReport> RunAsync(
        BackupLocation from, string temporaryDirectory, WorkProgress progress, CancellationToken stop)
    {
        using var source = await from.OpenAsync(progress, stop);
        using var work = new WorkDirectory(Path.Combine(temporaryDirectory, "shardstore-verify"));
        var windows = source is RepositorySource repository ? await repository.CheckAllAsync(work.Path, stop) : [];
        if (source.HasMetadata)
            source.ReadMetadata();
        var (shards, keys) = (await source.PrepareAsync(work.Path, stop), 0L);
        foreach (var shard in shards)
        {
            using var unpacked = await shard.OpenAsync();
            keys += unpacked.Store.KeyCount;
        }
        return new VerificationReport(from.Path, source.ClusterId, source.Time, shards.Count, keys, windows);
    }
}
