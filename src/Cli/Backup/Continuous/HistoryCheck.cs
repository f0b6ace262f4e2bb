using ShardStore.Engine;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Network.Clocks;

namespace ShardStore.Cli.Backup.Continuous;

/// <summary>Finds a repository that joins two histories of a shard, as release 1.3.0 did after disks had been restored
/// from a snapshot. Either the log does not lead from one snapshot to the next, or a manifest declares a shard complete
/// while the cluster had fewer entries than the repository.</summary>
internal sealed class HistoryCheck(Repository repository, ArchiveCatalog catalog, WorkProgress progress)
{
    /// <summary>The version of entry 0, for each snapshot. It never decreases along a log.</summary>
    private readonly Dictionary<Blob, ulong> _versionBases = [];

    public static BackupException Failure(Repository repository, int shard, string evidence) => new(
        $"{repository.Location} is inconsistent: shard {shard} {evidence}. This happens if the nodes' disks were "
        + "restored from a snapshot or copied. A restore can mix both histories; back up to a new repository");

    public async Task RunAsync(string directory, CancellationToken stop)
    {
        foreach (var shard in catalog.Shards)
        {
            foreach (var (first, next) in shard.Bases.Zip(shard.Bases.Skip(1)).Where(IsBackward))
                throw Failure(repository, shard.Range.Id, $"went back from entry {first.Index} to {next.Index}");
        }
        foreach (var pass in catalog.Shards.Select(shard => shard.Timeline).Distinct().SelectMany(PassesOf))
            await ReplayAsync(pass, directory, stop);
        await CompareVersionsAsync(stop);

        static bool IsBackward((ShardBase First, ShardBase Next) pair) => pair.Next.Index < pair.First.Index;
    }

    /// <summary>A pass rebuilds each shard at most once, so it needs no more room than a restore.</summary>
    private IEnumerable<ShardRecipe[]> PassesOf(int timeline)
    {
        var passes = new List<SortedList<int, ShardRecipe>>();
        foreach (var recipe in ShardRecipe.BetweenSnapshots(catalog.ShardsOf(timeline)))
        {
            var needed = recipe.WithAncestors().ToArray();
            var pass = passes.Find(planned => needed.All(each => !planned.TryGetValue(each.Id, out var other)
                || (other.Base, other.LastIndex) == (each.Base, each.LastIndex)));
            if (pass is null)
                passes.Add(pass = []);
            Array.ForEach(needed, each => pass[each.Id] = each);
        }
        return passes.Select(pass => pass.Values.ToArray());
    }

    private async Task ReplayAsync(ShardRecipe[] recipes, string directory, CancellationToken stop)
    {
        using var work = new WorkDirectory(Path.Combine(directory, "history"));
        var log = new LogDownload(repository, work.Path, progress);
        await log.RunAsync(catalog, recipes, stop);
        progress.Begin("replaying the history", log.Bytes + recipes.Sum(recipe => recipe.Base.Snapshot?.Bytes ?? 0));
        var rebuild = new ShardRebuild(repository, log, work.Path, progress) { VersionBases = _versionBases };
        foreach (var recipe in recipes)
            await rebuild.BuildAsync(recipe, stop);
    }

    /// <summary>A watermark for a manifest's own time shows that the shard's leader reported in that round. Its log
    /// contained all entries of the earlier manifests, so the manifest's bound must exceed their versions.</summary>
    private async Task CompareVersionsAsync(CancellationToken stop)
    {
        var shards = catalog.Shards.ToDictionary(shard => (shard.Timeline, shard.Range.Id));
        var indexes = new Dictionary<(int Timeline, int Id), ulong>();
        var manifests = repository.ReadManifestsAsync(catalog.FirstManifest, catalog.Sequence, stop);
        await foreach (var batch in manifests)
        {
            foreach (var manifest in batch)
            {
                var (timeline, (version, atMs)) = (manifest.Timeline, manifest.Versions);
                foreach (var id in manifest.Watermarks
                    .Where(each => each.TimeMs == atMs - ClusterClock.AgreementMs).SelectMany(each => each.Shards))
                {
                    if (indexes.TryGetValue((timeline, id), out var index)
                        && version < VersionAt((timeline, id), index))
                        throw Failure(repository, id, $"no longer had entry {index} at {RestoreWindow.Format(atMs)}");
                }
                foreach (var span in manifest.Segments.SelectMany(segment => segment.Spans))
                    indexes[(timeline, span.Shard)] = span.Last;
            }
        }

        ulong VersionAt((int, int) shard, ulong index) => ((index + 1) * ShardStateMachine.CommandsPerEntryMax)
            + (shards.GetValueOrDefault(shard)?.Bases.LastOrDefault(each => each.Index <= index)?.Snapshot is { } blob
                ? _versionBases[blob] : 0);
    }
}
