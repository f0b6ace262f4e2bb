using ShardStore.Storage;

namespace ShardStore.Cli.Backup;

/// <summary>An open shard of a backup, with the rules for its keys and the counts of what has become of them.</summary>
internal sealed record RestoredShard(SourceShard Source, IKeyValueStore Store, KeyRules Rules)
{
    public RestoreTally Tally { get; } = new();
}

/// <summary>Writes the keys that some shards have in one database, each shard on its own thread.</summary>
internal sealed class GroupRestore(RestoreTarget target, IReadOnlyList<RestoredShard> shards, WorkProgress progress)
{
    private long Written => shards.Sum(shard => shard.Tally.Written);

    /// <summary>Throws if a key has been written and has not expired, but is not there afterward. If the database has
    /// grown by exactly the keys that were written, they need not be looked up one by one.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var counts = shards.Any(shard => shard.Rules is { ReadsBackLater: true, ComparesValues: false });
        var (keysBefore, writtenBefore) = (counts ? await target.CountKeysAsync(stop) : null, Written);
        var restores = shards.ToDictionary(
            shard => shard, shard => new ShardRestore(shard.Store, target, shard.Tally, shard.Rules));
        await ForEachAsync((shard, token) => restores[shard].WriteAsync(ProgressOf(shard), token), stop);
        var areCounted = keysBefore is not null
            && await target.CountKeysAsync(stop) == keysBefore + Written - writtenBefore;
        await ForEachAsync((shard, token) => restores[shard].ReadBackAsync(areCounted, token), stop);
    }

    /// <summary>A checkpoint is larger than its keys and values, and the progress must end at 100%.</summary>
    private Action<long> ProgressOf(RestoredShard shard)
    {
        var scale = (double)shard.Source.Bytes / Math.Max(1, shard.Store.LiveBytes);
        return bytes => progress.Add((long)(bytes * scale));
    }

    private Task ForEachAsync(Func<RestoredShard, CancellationToken, Task> work, CancellationToken stop) =>
        Parallel.ForEachAsync(
            shards, new ParallelOptions { MaxDegreeOfParallelism = shards.Count, CancellationToken = stop },
            async (shard, token) => await work(shard, token));
}
