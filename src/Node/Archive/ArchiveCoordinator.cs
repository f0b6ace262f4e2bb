using System.Text.Json;
using ShardStore.Node.Archive.Objects;
using ShardStore.Node.Clocks;
using ShardStore.Node.Cluster;
using ShardStore.Node.Metadata;
using ShardStore.Node.Replication;

namespace ShardStore.Node.Archive;

/// <summary>Runs the rounds of a continuous backup on the controller. A round asks all nodes about their replicas,
/// orders uploads, and records the finished ones in a manifest. All progress is in the repository, so a new controller
/// continues from there.</summary>
internal sealed class ArchiveCoordinator(
    MetadataAccess access, ArchiveCalls calls, Repository repository, ClusterRecord cluster, CancellationToken stop)
{
    /// <summary>Lets the entries that were in progress during the survey commit.</summary>
    private static readonly TimeSpan s_commitWait = TimeSpan.FromMilliseconds(200);

    /// <summary>Slower uploads are recorded in a later round.</summary>
    private static readonly TimeSpan s_uploadWait = TimeSpan.FromSeconds(3);

    private readonly BackupSettings _settings = cluster.Backup!;
    private readonly ArchivePlanner _planner = new(cluster.Backup!);
    private readonly List<(UploadOrder Order, Task<UploadResult> Result)> _uploads = [];
    private Task _deleting = Task.CompletedTask;

    /// <summary>Null until it has been loaded.</summary>
    public ArchiveCatalog? Catalog { get; private set; }

    /// <summary>Returns what kept the round from being complete, and whether the next one should follow at
    /// once.</summary>
    /// <exception cref="RepositoryException">The controller cannot use the repository.</exception>
    public async Task<(string? Problem, bool HasMore)> RunRoundAsync()
    {
        await repository.CheckAsync(cluster.ClusterId, stop);
        var catalog = Catalog ??= await LoadAsync();
        var survey = await SurveyAsync();
        var orders = _planner.Plan(catalog, survey, [.. _uploads.Select(upload => upload.Order)]);
        await Task.Delay(s_commitWait, stop);
        _uploads.AddRange(orders.Select(order => (order, calls.UploadAsync(order, stop))));
        await ((Task)Task.WhenAll(_uploads.TakeLast(orders.Count).Select(upload => upload.Result)))
            .WaitAsync(s_uploadWait, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var finished = _uploads.FindAll(upload => upload.Result.IsCompleted);
        var results = await Task.WhenAll(finished.Select(upload => upload.Result));
        var manifest = _planner.Conclude(catalog, survey, results) with
        {
            Metadata = await SaveMetadataAsync(catalog),
            OldestMs = _deleting.IsCompleted ? ArchiveRetention.DueOldestMs(catalog, _settings, survey.TimeMs) : null,
        };
        Catalog = await repository.TryAppendAsync(catalog, manifest, stop);
        // Another controller may have deleted the uploads that it did not know.
        _uploads.RemoveAll(upload => Catalog is null || finished.Contains(upload));
        if (Catalog is not null && manifest.OldestMs is not null)
        {
            var runningSince = _uploads.Select(upload => upload.Order.Sequence).Append(Catalog.Sequence).Min();
            _deleting = ArchiveRetention.DeleteAsync(repository, Catalog, runningSince, stop);
        }
        var problem = results.Select(result => result.Problem).FirstOrDefault(text => text is not null)
            ?? ClockProblemOf(survey) ?? _deleting.Exception?.InnerException?.Message;
        return (problem, Catalog is null || manifest.Successions.Length > 0 || finished.Count > orders.Count);
    }

    private string? ClockProblemOf(ArchiveSurvey survey)
    {
        var latest = survey.Replicas.SelectMany(all => all).MaxBy(replica => replica.ClockMs);
        return latest?.ClockMs - access.Host.Clock.WallMs is > ClusterClock.AgreementMs and var aheadMs
            ? $"the time of shard {latest!.Shard} is {aheadMs / 1000} s ahead, so its writes count as that much later"
            : null;
    }

    private async Task<ArchiveCatalog> LoadAsync()
    {
        var (catalog, failure) = await repository.LoadAsync(stop);
        if (failure is not null)
            throw failure;
        return catalog.Timeline <= cluster.Recoveries ? catalog : throw new RepositoryException(
            $"{repository.Location} is in use by the survivors of a recovery that declared this node lost");
    }

    private async Task<ArchiveSurvey> SurveyAsync()
    {
        var timeMs = access.Host.Clock.WallMs;
        var (shards, reshard) = await ReadAsync(state => (state.Shards, state.Reshards.Active));
        var replicas = await calls.SurveyAsync(stop);
        return new ArchiveSurvey(
            timeMs, cluster.Recoveries, [.. shards.Values.Select(shard => shard.Range())], reshard, replicas);
    }

    private async Task<MetadataVersion?> SaveMetadataAsync(ArchiveCatalog catalog)
    {
        var revision = await ReadAsync(ArchivedMetadata.RevisionOf);
        if (revision == catalog.Metadata.LastOrDefault()?.Revision)
            return null;
        var metadata = await ReadAsync(ArchivedMetadata.Of);
        var name = Repository.NewName(Repository.Metadata, catalog.Sequence + 1);
        var version = new MetadataVersion(access.Host.Clock.WallMs, revision, name);
        await repository.WriteAsync(
            name, JsonSerializer.SerializeToUtf8Bytes(metadata, ArchiveJson.Default.ArchivedMetadata), stop);
        return version;
    }

    private Task<T> ReadAsync<T>(Func<MetaState, T> read) =>
        access.Host.AskAsync(() => read(access.Meta.State)).WaitAsync(stop);
}
