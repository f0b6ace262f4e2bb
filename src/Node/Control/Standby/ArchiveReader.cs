using System.Runtime.ExceptionServices;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Control.Standby;

/// <summary>A repository with its latest catalog. <paramref name="Failure"/> is set if newer manifests cannot be read.
/// </summary>
internal sealed record ArchiveView(Repository Repository, ArchiveCatalog Catalog, RepositoryException? Failure)
{
    /// <summary>The primary has been demoted, and all its writes can be restored.</summary>
    public bool IsFinal => Catalog.Demotion is { IsUndone: false } demotion && Catalog.NewestMs() >= demotion.QuietMs;

    /// <summary>The newest time that a cluster of this command level can replay, or 0.</summary>
    public long NewestMs(int level) => Catalog.Level > level ? Catalog.BeforeLevelMs : Catalog.NewestMs();
}

/// <summary>Runs steps in the background, one at a time, each with the latest catalog of the standby's repository.
/// Owned by the first loop.</summary>
internal sealed class ArchiveReader(IBackground background, BackupSeams seams)
{
    private RepositorySession? _session;
    private BackupSettings? _source;
    private ArchiveCatalog? _catalog;

    public bool IsBusy { get; private set; }

    /// <summary>Why the last step has failed, or null.</summary>
    public string? Problem { get; private set; }

    /// <summary><paramref name="done"/> follows in any case, unless the node stops.</summary>
    public void Run(StandbyRecord standby, Func<ArchiveView, CancellationToken, Task> step, Action done)
    {
        if (standby.Source != _source)
            Close();
        (IsBusy, _source, var isIncomplete) = (true, standby.Source, false);
        (_session ??= new RepositorySession(background, seams, standby.Source)).Run(RunAsync, failure =>
        {
            if (failure is FatalStorageException)
                ExceptionDispatchInfo.Throw(failure);
            // The operator may correct the key file.
            if (failure is not null || isIncomplete)
                Close();
            (IsBusy, Problem) = (false, failure?.Message);
            done();
        });

        async Task RunAsync(Repository repository, CancellationToken stop)
        {
            var (catalog, failure) = _catalog is null
                ? await repository.LoadAsync(stop) : await repository.FollowAsync(_catalog, stop);
            // The manifests that follow an old catalog may have been deleted.
            if (failure is not null && _catalog is not null && await repository.LoadAsync(stop) is var stored
                && stored.Catalog.Sequence >= catalog.Sequence)
                (catalog, failure) = stored;
            if ((standby.SourceCluster ?? catalog.ClusterId) != catalog.ClusterId)
            {
                throw new RepositoryException($"{repository.Location} now contains the backup of cluster "
                    + $"{catalog.ClusterId} instead of {standby.SourceCluster}; run `ctl standby reseed`");
            }
            isIncomplete = failure is not null;
            await step(new ArchiveView(repository, _catalog = catalog, failure), stop);
        }
    }

    /// <summary>No step may be running.</summary>
    public void Close()
    {
        _session?.Close();
        (_session, _catalog, Problem) = (null, null, null);
    }
}
