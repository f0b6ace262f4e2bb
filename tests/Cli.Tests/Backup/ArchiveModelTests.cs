using ShardStore.Cli.Backup.Continuous;
using ShardStore.Node.Control.Archive;
using ShardStore.Tests;

namespace ShardStore.Cli.Tests.Backup;

/// <summary>The simulator checks the same promises, but it has no clocks that disagree.</summary>
public sealed class ArchiveModelTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_promised_time_has_all_its_entries_and_the_backup_catches_up(bool losesLogs) =>
        Assert.All(Enumerable.Range(1, LongTests.Sample(quick: 6, full: 24)), seed =>
        {
            var (model, catalogs) = (new ArchiveModel(seed, losesLogs), new List<ArchiveCatalog>());
            for (var round = 0; round < 100; round++)
            {
                model.RunRound(hasFaults: round < 92);
                catalogs.Add(model.Catalog);
            }

            // The final logs also contain the entries that were written after each promise.
            foreach (var catalog in catalogs)
            {
                Assert.True(losesLogs || catalog.Windows().Length <= 1, "the backup has a gap");
                foreach (var (fromMs, toMs) in catalog.Windows())
                    Array.ForEach([fromMs, (fromMs + toMs) / 2, toMs], timeMs => Check(model, catalog, timeMs));
            }
            foreach (var recipe in ShardRecipe.BetweenSnapshots(model.Catalog.ShardsOf(0)))
                Assert.True(ReachedIndex(model, model.Catalog, recipe) >= recipe.LastIndex, $"{recipe} has no log");
            Assert.Equal(model.CompleteMs, model.Catalog.Windows()[^1].ToUnixMs);
            Assert.InRange(model.NowMs - model.Catalog.OldestMs, 120_000, 240_000);
        });

    private static void Check(ArchiveModel model, ArchiveCatalog catalog, long timeMs)
    {
        var recipes = ShardRecipe.For(catalog, timeMs);
        Assert.Equal(
            recipes.Select(recipe => recipe.Shard.Range.FirstSlot).Append(16384),
            recipes.Select(recipe => recipe.Shard.Range.LastSlot + 1).Prepend(0));
        foreach (var child in recipes.SelectMany(recipe => model.Children.GetValueOrDefault(recipe.Id, [])))
            Assert.DoesNotContain(model.Logs[child.Id], ms => ms > model.Logs[child.Id][0] && ms <= timeMs);
        foreach (var recipe in recipes.SelectMany(each => each.WithAncestors()))
        {
            var (log, index) = (model.Logs[recipe.Id], recipe.Base.Index);
            var needed = (ulong)log.Count(ms => ms <= recipe.UntilMs);
            Assert.True(index <= needed && (needed == 0 || log[(int)needed - 1] <= timeMs), $"{recipe} is too late");
            index = ReachedIndex(model, catalog, recipe);
            // Markers, seals and openings repeat the previous time, and only a parent needs them.
            Assert.True(
                index >= needed || (recipe.UntilMs == timeMs && log[(int)needed - 1] == log[(int)index - 1]),
                $"shard {recipe.Id} has {index} of {needed} entries at {timeMs}");
        }
    }

    private static ulong ReachedIndex(ArchiveModel model, ArchiveCatalog catalog, ShardRecipe recipe) => model.Manifests
        .Take((int)catalog.Sequence).SelectMany(manifest => manifest.Segments)
        .Where(segment => segment.Sequence >= recipe.Base.FirstManifest)
        .SelectMany(segment => segment.Spans).Where(span => span.Shard == recipe.Id)
        .Aggregate(recipe.Base.Index, (index, span) => span.First <= index + 1 ? Math.Max(index, span.Last) : index);
}
