using ShardStore.Cli.Backup.Continuous;
using ShardStore.Node.Control.Archive;
using ShardStore.Storage;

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
        var (shards, keys) = (await source.PrepareAsync(work.Path, stop), new KeyCounter(stop));
        progress.Begin("checking the keys", shards.Sum(shard => shard.Bytes));
        foreach (var shard in shards)
        {
            (await shard.InspectAsync(keys)).Dispose();
            progress.Add(shard.Bytes);
        }
        return new VerificationReport(from.Path, source.ClusterId, source.Time, shards.Count, keys.Count, windows);
    }

    private sealed class KeyCounter(CancellationToken stop) : IRecordVisitor
    {
        public long Count { get; private set; }

        public void Visit(
            KeySpace space, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expireAtMs, ulong sequence)
        {
            stop.ThrowIfCancellationRequested();
            Count += space.Kind == KeySpace.User ? 1 : 0;
        }
    }
}
