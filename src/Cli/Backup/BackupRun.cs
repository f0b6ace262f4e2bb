using System.Collections.Concurrent;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;
using ShardStore.Storage;

namespace ShardStore.Cli.Backup;

/// <summary>Backs up a running cluster, with one stream from each node at a time. The backup exists only once all
/// shards are on disk.</summary>
internal sealed class BackupRun(BackupOptions options, WorkProgress progress)
{
    /// <summary>With the pauses, these attempts last long enough for elections and restarts.</summary>
    private const int TriesMax = 60;

    /// <summary>Cuts that fail delay writes for at most a fifth of the time.</summary>
    private const int RestPerPause = 4;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly ConcurrentDictionary<string, SemaphoreSlim> _turns = new();

    public async Task<BackupReport> RunAsync(CancellationToken stop)
    {
        var started = DateTimeOffset.UtcNow;
        var clusterId = await ClusterIdAsync(options.Admin, stop);
        using var folder = BackupFolder.OpenToWrite(options.Directory, BackupFolder.ReadKey(options.KeyFile));
        if (folder.Previous is { } other && other.ClusterId != clusterId)
        {
            throw new BackupException($"--to '{options.Directory}': contains a backup of cluster {other.ClusterId}, "
                + $"this one is {clusterId}; use another directory");
        }
        var metadata = await BackupMetadata.FetchAsync(options.Admin, stop);
        var have = await WholeFilesAsync(folder, stop);
        var leaders = new LeaderMap(options.Admin);
        await leaders.RefreshAsync(stop);
        var work = new Work(folder, leaders, clusterId, have);
        var fetched = await FetchConsistentAsync(work, stop);
        var manifest = new BackupManifest
        {
            ClusterId = clusterId,
            Key = folder.Key,
            Started = started,
            Ended = DateTimeOffset.UtcNow,
            Shards = [.. fetched.Select(fetch => fetch.Stored!).OrderBy(shard => shard.FirstSlot)],
        };
        folder.WriteMetadata(manifest, metadata);
        var deleted = folder.Commit(manifest);
        return new BackupReport
        {
            Directory = options.Directory,
            ClusterId = clusterId,
            Shards = fetched.Length,
            IsConsistent = true,
            Users = metadata.Users!.Count,
            Kept = fetched.Count(fetch => fetch.IsKept),
            FilesDeleted = deleted,
            FileBytes = manifest.Shards.Sum(shard => shard.FileBytes),
            TotalBytes = manifest.Shards.Sum(shard => shard.TotalBytes),
            TransferredBytes = fetched.Sum(fetch => fetch.Received),
            TransferredContentBytes = fetched.Where(fetch => !fetch.IsKept).Sum(fetch => fetch.Stored!.TotalBytes),
            Seconds = progress.Seconds,
        };
    }

    public static async Task<string> ClusterIdAsync(Uri admin, CancellationToken stop)
    {
        using var client = new AdminClient(admin);
        var cluster = await client.GetAsync("cluster", AdminJson.Default.ClusterView, stop);
        return cluster.ClusterId.Length > 0 && cluster.ShardCount > 0
            ? cluster.ClusterId
            : throw new BackupException($"{admin}: the cluster has not been bootstrapped yet");
    }

    /// <summary>Files of the backup that is there are kept only when they still are what they were: a file that has
    /// rotted since is fetched anew.</summary>
    private async Task<Dictionary<int, BackedShard>> WholeFilesAsync(BackupFolder folder, CancellationToken stop)
    {
        var whole = new Dictionary<int, BackedShard>();
        if (folder.Previous is not { } previous)
            return whole;
        progress.Begin("verifying the existing files", previous.Shards.Sum(shard => shard.FileBytes));
        foreach (var shard in previous.Shards)
        {
            try
            {
                await StoredBackup.CheckAsync(
                    folder.PathOf(shard.File), (previous, shard), bytes => progress.Add(bytes), stop);
                whole[shard.Shard] = shard;
            }
            catch (Exception damage) when (damage is StorageCorruptException or BackupException)
            {
                progress.Say($"{damage.Message}; downloading it again");
            }
        }
        return whole;
    }

    /// <summary>A failure starts a new cut, of which only the shards that have changed are downloaded again.
    /// </summary>
    private async Task<ShardFetch[]> FetchConsistentAsync(Work work, CancellationToken stop)
    {
        var downloaded = new ConcurrentDictionary<int, ShardFetch>();
        for (var tries = 1; ; tries++)
        {
            var cut = new ClusterCut(work.Leaders);
            try
            {
                await using (cut)
                    return await FetchCutAsync(work, cut, downloaded, stop);
            }
            catch (AdminProblemException problem) when (!problem.IsFinal)
            {
                if (tries == TriesMax)
                {
                    throw new BackupException($"the cluster could not be backed up in {TriesMax} attempts: "
                        + $"{problem.Message}; any previous backup in the directory is unchanged");
                }
                progress.Say($"{problem.Message}; starting again");
            }
            await Task.Delay(Pause + (RestPerPause * cut.Paused), stop);
            try
            {
                await work.Leaders.RefreshAsync(stop);
            }
            catch (AdminProblemException problem)
            {
                progress.Say($"could not find the current leaders: {problem.Message}");
            }
        }
    }

    private async Task<ShardFetch[]> FetchCutAsync(
        Work work, ClusterCut cut, ConcurrentDictionary<int, ShardFetch> downloaded, CancellationToken stop)
    {
        var holders = await cut.TakeAsync(stop);
        progress.Say($"captured all shards at one instant; writes waited about {cut.Paused.TotalMilliseconds:0} ms");
        progress.Begin($"{holders.Count} shards", totalBytes: 0);
        using var download = new ShardDownload(work.Folder, cut.Id, new RatePace(options.BytesPerSecondMax), progress);
        return await FetchAllAsync(work.Leaders.Shards, async (shard, token) =>
        {
            var (from, earlier) = (holders[shard], downloaded.GetValueOrDefault(shard));
            var have = earlier?.Stored ?? work.Have.GetValueOrDefault(shard);
            var fetch = await InTurnAsync(
                from.Node, () => download.TryAsync(from, shard, have, work.ClusterId, token), token);
            if (fetch.Stored is null)
                throw new AdminProblemException(fetch.Problem);
            Tell(fetch, from.Node, holders.Count);
            return downloaded[shard] = fetch.IsKept ? (earlier ?? fetch) with { Stored = fetch.Stored } : fetch;
        }, stop);
    }

    private static async Task<T[]> FetchAllAsync<T>(
        IEnumerable<ShardView> shards, Func<int, CancellationToken, Task<T>> fetchOne, CancellationToken stop)
    {
        using var failed = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var fetches = shards.Select(async shard =>
        {
            var stored = false;
            try
            {
                var fetch = await fetchOne(shard.Id, failed.Token);
                stored = true;
                return fetch;
            }
            finally
            {
                // The others need not go on.
                if (!stored)
                    await failed.CancelAsync();
            }
        }).ToArray();
        await ((Task)Task.WhenAll(fetches)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // The failure that ended the others is what is told, not that they were ended.
        return fetches.FirstOrDefault(fetch => fetch.IsFaulted) is { } failure
            ? [await failure]
            : await Task.WhenAll(fetches);
    }

    private async Task<ShardFetch> InTurnAsync(string node, Func<Task<ShardFetch>> fetch, CancellationToken stop)
    {
        var turn = _turns.GetOrAdd(node, _ => new SemaphoreSlim(1, 1));
        await turn.WaitAsync(stop);
        try
        {
            return await fetch();
        }
        finally
        {
            turn.Release();
        }
    }

    private void Tell(ShardFetch fetch, string node, int shards)
    {
        var shard = fetch.Stored!;
        var what = fetch.IsKept
            ? "unchanged, kept"
            : $"{Quantity.Bytes(shard.FileBytes)} ({Quantity.Bytes(shard.TotalBytes)} uncompressed)";
        progress.Part(done => $"{done} of {shards}: shard {shard.Shard} from {node}, index {shard.Index}: {what}");
    }

    private sealed record Work(
        BackupFolder Folder, LeaderMap Leaders, string ClusterId, IReadOnlyDictionary<int, BackedShard> Have);
}

/// <summary>What `ctl backup` was told.</summary>
internal sealed record BackupOptions
{
    /// <summary>Admin API of any node.</summary>
    public required Uri Admin { get; init; }
    public required string Directory { get; init; }

    /// <summary>Null for a backup that is not encrypted.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Most that is read from all nodes together, compressed; 0 = as fast as it comes. Unit: bytes a second.
    /// </summary>
    public double BytesPerSecondMax { get; init; }
}
