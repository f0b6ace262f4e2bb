using System.Text.Json;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Control.Archive;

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
    private readonly WriterTurn _turn = new();
    private readonly List<(UploadOrder Order, Task<UploadResult> Result)> _uploads = [];
    private Task _deleting = Task.CompletedTask;
    private (string Revision, string WithChecksum)? _metadata;
    private string? _divergence;

    /// <summary>Null unless this controller is the repository's writer, and <see cref="Catalog"/> is current.</summary>
    private ArchivePlanner? _planner;

    /// <summary>Null until it has been loaded. It does not follow what another cluster appends.</summary>
    public ArchiveCatalog? Catalog { get; private set; }

    /// <summary>The cluster's data does not continue the repository's, so nothing more is uploaded.</summary>
    public bool HasDiverged => _divergence is not null;

    /// <summary>Returns what kept the round from being complete, and whether the next one should follow at
    /// once.</summary>
    /// <exception cref="RepositoryException">The controller cannot use the repository.</exception>
    public async Task<(string? Problem, bool HasMore)> RunRoundAsync()
    {
        if (HasDiverged)
            return (_divergence, false);
        await repository.CheckAsync(cluster.ClusterId, stop);
        var catalog = _planner is null ? await LoadAsync() : Catalog!;
        Catalog ??= catalog;
        var survey = await SurveyAsync();
        if (LogContinuity.FindDiverged(catalog, survey) is { } shard)
            return (Diverge(shard), false);
        if (_planner is null && !_turn.TryTake(catalog, survey, calls.Process))
        {
            return (_turn.HasRival ? $"another cluster with the same id is writing to {repository.Location}, so one of "
                + "the two runs on copies of the other's disks; give each its own repository" : null, false);
        }
        Catalog = catalog;
        return await ArchiveAsync(_planner ??= new ArchivePlanner(_settings), catalog, survey);
    }

    private async Task<(string? Problem, bool HasMore)> ArchiveAsync(
        ArchivePlanner planner, ArchiveCatalog catalog, ArchiveSurvey survey)
    {
        var orders = planner.Plan(catalog, survey, [.. _uploads.Select(upload => upload.Order)]);
        await Task.Delay(s_commitWait, stop);
        _uploads.AddRange(orders.Select(order => (order, calls.UploadAsync(order, stop))));
        await ((Task)Task.WhenAll(_uploads.TakeLast(orders.Count).Select(upload => upload.Result)))
            .WaitAsync(s_uploadWait, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var finished = _uploads.FindAll(upload => upload.Result.IsCompleted);
        var results = await Task.WhenAll(finished.Select(upload => upload.Result));
        if (results.Min(result => result.Diverged) is { } shard)
            return (Diverge(shard), false);
        var manifest = planner.Conclude(catalog, survey, results) with
        {
            Writer = calls.Process,
            Metadata = await SaveMetadataAsync(catalog),
            OldestMs = _deleting.IsCompleted ? ArchiveRetention.DueOldestMs(catalog, _settings, survey.TimeMs) : null,
        };
        var notes = new RepositoryNotes(_settings.RetentionMs, await ReadAsync(LostDisksOf));
        var next = await repository.TryAppendAsync(catalog, manifest, notes, stop);
        // Another controller may have deleted the uploads that it did not know.
        _uploads.RemoveAll(upload => next is null || finished.Contains(upload));
        (Catalog, _planner) = next is null ? (catalog, null) : (next, planner);
        if (next is not null && manifest.OldestMs is not null)
        {
            var runningSince = _uploads.Select(upload => upload.Order.Sequence).Append(next.Sequence).Min();
            _deleting = ArchiveRetention.DeleteAsync(repository, next, runningSince, stop);
        }
        var problem = results.Select(result => result.Problem).FirstOrDefault(text => text is not null)
            ?? ClockProblemOf(survey) ?? _deleting.Exception?.InnerException?.Message;
        return (problem, next is null || manifest.Successions.Length > 0 || finished.Count > orders.Count);
    }

    private static string[] LostDisksOf(MetaState state) =>
        [.. state.Removed.Values.Where(node => node.IsLost).Select(node => node.DiskId)];

    private string Diverge(int shard) => _divergence =
        $"shard {shard} does not continue the history in {repository.Location}, because its disks were restored from "
        + "a snapshot or copied. The repository stays restorable, but new writes are not backed up; run "
        + "`ctl backup start --to OTHER`";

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
        var slowestMs = replicas.SelectMany(all => all).Select(replica => replica.WallMs).DefaultIfEmpty().Min();
        return new ArchiveSurvey(
            timeMs, cluster.Recoveries, [.. shards.Values.Select(shard => shard.Range())], reshard, replicas)
        {
            LagMs = Math.Clamp(access.Host.Clock.WallMs - slowestMs, 0, ClusterClock.AgreementMs),
        };
    }

    /// <summary>The stored revision includes a checksum, because a disk that was restored from a snapshot reaches the
    /// same revision with other contents.</summary>
    private async Task<MetadataVersion?> SaveMetadataAsync(ArchiveCatalog catalog)
    {
        var (revision, stored) = (await ReadAsync(ArchivedMetadata.RevisionOf), catalog.Metadata.LastOrDefault());
        if (_metadata == (revision, stored?.Revision))
            return null;
        var json = JsonSerializer.SerializeToUtf8Bytes(
            await ReadAsync(ArchivedMetadata.Of), ArchiveJson.Default.ArchivedMetadata);
        _metadata = (revision, $"{revision}.{Crc32C.Compute(json):x8}");
        if (_metadata.Value.WithChecksum == stored?.Revision)
            return null;
        var name = Repository.NewName(Repository.Metadata, catalog.Sequence + 1);
        var version = new MetadataVersion(access.Host.Clock.WallMs, _metadata.Value.WithChecksum, name);
        await repository.WriteAsync(name, json, stop);
        return version;
    }

    private Task<T> ReadAsync<T>(Func<MetaState, T> read) =>
        access.Host.AskAsync(() => read(access.Meta.State)).WaitAsync(stop);
}
