using ShardStore.Node.ClusterState.Metadata;

namespace ShardStore.Node.Control.Archive;

/// <summary>Deletes the objects that no restorable time needs, including those of failed uploads.</summary>
internal static class ArchiveRetention
{
    private const long PeriodMsMax = 3_600_000;
    private const int DeletionsAtOnce = 4;

    /// <summary>Returns the new oldest time if a cleanup is due. It lags by one period, so that a restore of the oldest
    /// promised time can download its objects. The newest restorable time is always kept.</summary>
    public static long? DueOldestMs(ArchiveCatalog catalog, BackupSettings settings, long nowMs)
    {
        var periodMs = Math.Min(PeriodMsMax, settings.RetentionMs / 2);
        if (catalog.Windows() is not [.., var newest])
            return null;
        var oldestMs = Math.Min(nowMs - settings.RetentionMs - periodMs, newest.ToUnixMs);
        return oldestMs - catalog.OldestMs >= periodMs ? oldestMs : null;
    }

    /// <summary>The catalog must be the stored one. Uploads from <paramref name="runningSince"/> on may still be
    /// recorded.</summary>
    public static async Task DeleteAsync(
        Repository repository, ArchiveCatalog catalog, long runningSince, CancellationToken stop)
    {
        var used = catalog.BaseObjects().ToHashSet();
        used.UnionWith(catalog.Load ?? []);
        var firstManifest = Math.Min(catalog.FirstManifest, runningSince);
        string[] limits =
        [
            Repository.NameOf(Repository.Manifests, firstManifest), Repository.NameOf(Repository.Log, firstManifest),
            Repository.NameOf(Repository.Snapshots, runningSince), Repository.NameOf(Repository.Metadata, runningSince),
            Repository.NameOf(Repository.Load, runningSince),
        ];
        foreach (var limit in limits)
        {
            var unused = (await repository.Objects.ListBeforeAsync(limit, stop)).Where(IsOurs).Except(used);
            foreach (var names in unused.Chunk(DeletionsAtOnce))
                await Task.WhenAll(names.Select(name => repository.Objects.DeleteAsync(name, stop)));
        }
    }

    /// <summary>The operator may have chosen a directory that also holds other files.</summary>
    private static bool IsOurs(string name) =>
        name.Split('/') is [_, var file] && file.TakeWhile(char.IsAsciiDigit).Count() == Repository.SequenceDigits;
}
