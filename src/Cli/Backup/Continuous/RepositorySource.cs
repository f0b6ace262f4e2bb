using System.Text.Json;
using ShardStore.Engine;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Storage;

namespace ShardStore.Cli.Backup.Continuous;

/// <summary>One time in the repository of a continuous backup.</summary>
internal sealed class RepositorySource(
    Repository repository, ArchiveCatalog catalog, long timeMs, ArchivedMetadata metadata, WorkProgress progress)
    : IRestoreSource
{
    private const int WindowsShown = 5;

    private RepositoryException? _failure;

    public string ClusterId => catalog.ClusterId;

    public DateTimeOffset Time => DateTimeOffset.FromUnixTimeMilliseconds(timeMs);

    public VersionBound Versions => catalog.Versions;

    public bool HasMetadata => true;

    public int ShardCount => ShardRecipe.For(catalog, timeMs).Length;

    public static async Task<RepositorySource> OpenAsync(
        BackupLocation from, WorkProgress progress, CancellationToken stop)
    {
        var repository = Repository.Open(from.Path, from.KeyFile);
        try
        {
            var (catalog, failure) = await repository.LoadAsync(stop);
            var timeMs = Choose(from, catalog.Windows(), failure);
            var metadata = await repository.ReadAsync(
                catalog.MetadataAt(timeMs).Name, ArchiveJson.Default.ArchivedMetadata, stop);
            progress.Say($"backup of cluster {catalog.ClusterId} at {RestoreWindow.Format(timeMs)}");
            return new RepositorySource(repository, catalog, timeMs, metadata, progress) { _failure = failure };
        }
        catch
        {
            repository.Dispose();
            throw;
        }
    }

    public BackupMetadata ReadMetadata() => new()
    {
        Users = metadata.Users,
        Policy = JsonElement.Parse(metadata.Policy ?? "null"),
        Libraries = [.. metadata.Libraries.Select(library => Convert.ToBase64String(library))],
        Settings = metadata.Settings,
        ChangeStreams = metadata.ChangeStreams,
    };

    public async Task<IReadOnlyList<SourceShard>> PrepareAsync(string directory, CancellationToken stop)
    {
        var wanted = ShardRecipe.For(catalog, timeMs);
        var all = ShardRecipe.WithAncestors(wanted);
        var log = new LogDownload(repository, directory, progress);
        await log.RunAsync(catalog, all, stop);
        progress.Begin("rebuilding the shards", log.Bytes + all.Sum(recipe => recipe.Base.Snapshot?.Bytes ?? 0));
        var rebuild = new ShardRebuild(repository, log, directory, progress) { TimeMs = timeMs };
        var sizes = new Dictionary<int, long>();
        foreach (var recipe in all)
        {
            sizes[recipe.Id] = await rebuild.BuildAsync(recipe, stop);
            progress.Part(done => $"{done} of {all.Length}: rebuilt shard {recipe.Id}");
        }
        return [.. wanted.Select(recipe => new SourceShard(
            recipe.Shard.Range, sizes[recipe.Id], visitor => Task.FromResult(Inspect(rebuild.Open(recipe.Id), visitor)),
            () => Task.FromResult(rebuild.Open(recipe.Id))))];
    }

    /// <summary>Reads every object that any restorable time needs, checks that they form one history, and returns
    /// those times.</summary>
    public async Task<RestoreWindow[]> CheckAllAsync(string directory, CancellationToken stop)
    {
        if (_failure is not null)
            throw _failure;
        progress.Begin("checking the objects", totalBytes: 0);
        await ReadAsync(catalog.BaseObjects());
        var first = catalog.FirstManifest;
        await foreach (var manifests in repository.ReadManifestsAsync(first, catalog.Sequence, stop))
        {
            await ReadAsync(manifests.SelectMany(manifest => manifest.Segments)
                .Where(segment => segment.Sequence >= first).SelectMany(segment => segment.Blob.Names()));
        }
        await new HistoryCheck(repository, catalog, progress).RunAsync(directory, stop);
        return catalog.Windows();

        Task ReadAsync(IEnumerable<string> names) => Parallel.ForEachAsync(
            names, new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = stop },
            async (name, token) => progress.Add((await repository.ReadAsync(name, token)).Length));
    }

    public void Dispose() => repository.Dispose();

    /// <summary>The content was verified when the shard was rebuilt.</summary>
    private static UnpackedShard Inspect(UnpackedShard shard, IRecordVisitor visitor)
    {
        try
        {
            for (var cursor = 0UL; (cursor = shard.Store.Scan(cursor, int.MaxValue, visitor)) != 0;)
            {
            }
            return shard;
        }
        catch
        {
            shard.Dispose();
            throw;
        }
    }

    /// <summary>If the newest manifests are unreadable, the newest time is unknown, but earlier ones are still
    /// exact.</summary>
    private static long Choose(BackupLocation from, RestoreWindow[] windows, RepositoryException? failure)
    {
        var wantedMs = from.AtMs ?? (failure is null ? windows.LastOrDefault()?.ToUnixMs : null);
        if (Array.Exists(windows, window => window.FromUnixMs <= wantedMs && wantedMs <= window.ToUnixMs))
            return wantedMs!.Value;
        var nearest = windows.OrderBy(window => Math.Abs(window.ToUnixMs - (wantedMs ?? long.MaxValue)))
            .Take(WindowsShown).OrderBy(window => window.FromUnixMs);
        var available = windows.Length == 0
            ? "no time can be restored" : $"--at accepts the times from {string.Join(" and from ", nearest)}";
        throw new BackupException(failure is not null ? $"{failure.Message}; {available}"
            : wantedMs is { } ms ? $"{from.Path} does not contain {RestoreWindow.Format(ms)}; {available}"
            : $"{from.Path} does not have a snapshot of every shard yet, so {available}");
    }
}
