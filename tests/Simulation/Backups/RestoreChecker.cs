using ShardStore.Cli.Backup;
using ShardStore.Cli.Backup.Continuous;
using ShardStore.MemoryStore;
using ShardStore.Node.Control.Archive;
using ShardStore.Resp;
using ShardStore.Simulation.World;
using ShardStore.Storage;

namespace ShardStore.Simulation.Backups;

/// <summary>Rebuilds the shards from a repository as `ctl restore` does. Each must have a content that it had at that
/// time, and no transaction may be restored in part.</summary>
internal sealed class RestoreChecker(SimulatedWorld world, ContentHistory history, IReadOnlyList<Receipt> receipts)
{
    /// <summary>Checks both ends of every window, and a time in between.</summary>
    public void Check(SimulatedBucket bucket)
    {
        using var repository = bucket.Open(node: null);
        var (catalog, failure) = repository.LoadAsync(default).GetAwaiter().GetResult();
        if (failure is not null)
            SimulatedWorld.Fail($"the repository cannot be loaded: {failure.Message}");
        foreach (var (fromMs, toMs) in catalog.Windows())
        {
            foreach (var timeMs in (long[])[fromMs, world.Random.NextInt64(fromMs, toMs + 1), toMs])
                Check(repository, catalog, timeMs);
        }
    }

    /// <summary>Returns the stores of one time.</summary>
    public static IKeyValueStore[] Restore(SimulatedBucket bucket, long timeMs)
    {
        using var repository = bucket.Open(node: null);
        var catalog = repository.LoadAsync(default).GetAwaiter().GetResult().Catalog;
        var directory = Directory.CreateTempSubdirectory("shardstore-restore-");
        try
        {
            var rebuild = RebuildAsync(repository, catalog, timeMs, directory.FullName).GetAwaiter().GetResult();
            return Array.ConvertAll(ShardRecipe.For(catalog, timeMs), recipe =>
            {
                var store = rebuild.Stores.Open(rebuild.PathOf(recipe.Id), out var state);
                rebuild.CommitDecided(store, state!);
                return store;
            });
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static async Task<ShardRebuild> RebuildAsync(
        Repository repository, ArchiveCatalog catalog, long timeMs, string directory)
    {
        await repository.ReadAsync(catalog.MetadataAt(timeMs).Name, ArchiveJson.Default.ArchivedMetadata, default);
        var progress = new WorkProgress(TextWriter.Null, isTerminal: false, isSilent: true);
        var recipes = ShardRecipe.WithAncestors(ShardRecipe.For(catalog, timeMs));
        var log = new LogDownload(repository, directory, progress);
        await log.RunAsync(catalog, recipes, default);
        var rebuild = new ShardRebuild(repository, log, directory, progress)
        {
            TimeMs = timeMs,
            Stores = new MemoryStoreEngine(),
        };
        foreach (var recipe in recipes)
            await rebuild.BuildAsync(recipe, default);
        return rebuild;
    }

    private void Check(Repository repository, ArchiveCatalog catalog, long timeMs)
    {
        var directory = Directory.CreateTempSubdirectory("shardstore-restore-");
        try
        {
            var rebuild = RebuildAsync(repository, catalog, timeMs, directory.FullName).GetAwaiter().GetResult();
            var stores = ShardRecipe.For(catalog, timeMs).ToDictionary(each => each.Shard.Range, Open(rebuild));
            var half = receipts.FirstOrDefault(each => each.Keys.Length == 2 && each.CountIn(StoreOf) == 1);
            if (half is not null)
                SimulatedWorld.Fail($"the restore of {timeMs} has half of {half}");
            world.Counters.Count("continuous backup: restores checked");

            IKeyValueStore StoreOf(byte[] key) => stores
                .Single(each => each.Key.FirstSlot <= HashSlot.Of(key) && HashSlot.Of(key) <= each.Key.LastSlot).Value;
        }
        catch (Exception failure) when (failure is IOException or BackupException)
        {
            SimulatedWorld.Fail($"the restore of {timeMs} fails: {failure.Message}");
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private Func<ShardRecipe, IKeyValueStore> Open(ShardRebuild rebuild) => recipe =>
    {
        var store = rebuild.Stores.Open(rebuild.PathOf(recipe.Id), out var state);
        var (index, timeMs) = (state!.AppliedIndex, rebuild.TimeMs);
        var restored = $"the restore of {timeMs} has shard {recipe.Id} at entry {index}";
        if (!history.Hashes.Contains(store.ContentHash))
            SimulatedWorld.Fail($"{restored} with a content that it never had");
        if (state.ClockMs > timeMs)
            SimulatedWorld.Fail($"{restored} of the later time {state.ClockMs}");
        if (history.DoClocksAgree && timeMs > history.SinceMs
            && history.FindChange(recipe.Id, index, store.ContentHash, timeMs) is { } missing)
            SimulatedWorld.Fail($"{restored}, but it had reached entry {missing} by then");
        world.Counters.Count("continuous backup: shards rebuilt from their parents", recipe.Parents.Length > 0 ? 1 : 0);
        rebuild.CommitDecided(store, state);
        return store;
    };
}
