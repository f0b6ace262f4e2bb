using System.Text.Json;
using Microsoft.Extensions.Logging;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Replication;
using ShardStore.Storage.Files;

namespace ShardStore.Node.Control.Archive;

/// <summary>The stages of a round, in their order.</summary>
internal enum ArchiveStage
{
    Loading,
    Surveying,
    Planning,
    AwaitingCommits,
    Uploading,
    Recording,
    Resting,
}

/// <summary>Runs the rounds of a continuous backup on the controller. A round asks all nodes about their replicas,
/// orders uploads, and records the finished ones in a manifest. All progress is in the repository, so a new controller
/// continues from there. Owned by the first loop, which lends the fields to the background for a stage.</summary>
internal sealed partial class ArchiveCoordinator(
    MetadataAccess access, ArchiveCalls calls, BackupSeams seams, ClusterRecord cluster, Action<string?> announce)
{
    /// <summary>After so much log, the next round comes in half the time. A standby needs seconds to replay a large
    /// round, which adds to its lag.</summary>
    private const long BusyRoundBytes = 4 << 20;

    private readonly BackupSettings _settings = cluster.Backup!;
    private readonly RepositorySession _session = new(access.Host.Background, seams, cluster.Backup!);
    private readonly WriterTurn _turn = new(seams.RoundMs);
    private readonly LoadArchiver? _load = seams.NewLoadArchiver?.Invoke();
    private readonly List<Upload> _uploads = [];
    private (long DueMicros, Func<bool> IsOver, Action Next)? _wait;
    private long _nextRoundMicros;
    private (bool IsRunning, string? Problem) _deletion;
    private (string Revision, string WithChecksum)? _metadata;
    private string? _divergence;
    private bool _isOver;

    /// <summary>Null unless this controller is the repository's writer, and <see cref="Catalog"/> is current.</summary>
    private ArchivePlanner? _planner;

    /// <inheritdoc cref="ArchiveSurvey.Predecessor"/>
    public long Predecessor { get; init; }

    public ArchiveStage Stage { get; private set; } = ArchiveStage.Resting;

    /// <summary>Null until it has been loaded. It does not follow what another cluster appends.</summary>
    public ArchiveCatalog? Catalog { get; private set; }

    /// <summary>The cluster's data does not continue the repository's, so nothing more is uploaded.</summary>
    public bool HasDiverged => _divergence is not null;

    /// <summary>A standby has been promoted from the repository.</summary>
    public bool IsSuperseded { get; private set; }

    public int Timeline => cluster.Recoveries;

    public bool IsRoundDue(long nowMicros) => Stage == ArchiveStage.Resting && nowMicros >= _nextRoundMicros;

    /// <param name="current">Is null if this node is no longer the controller.</param>
    public bool CanContinue(ClusterRecord? current) =>
        !_isOver && current is not null && (current.Backup, current.Recoveries) == (_settings, Timeline);

    public void BeginRound(long nowMicros)
    {
        _nextRoundMicros = nowMicros + seams.RoundMicros;
        if (HasDiverged)
            EndRound(_divergence);
        else
            Run(ArchiveStage.Loading, LoadAsync, Survey);
    }

    public void Tick(long nowMicros)
    {
        if (_wait is not var (dueMicros, isOver, next) || (nowMicros < dueMicros && !isOver()))
            return;
        _wait = null;
        next();
    }

    public void Close()
    {
        _isOver = true;
        _session.Close();
    }

    [LoggerMessage(121, LogLevel.Error, "A round of the continuous backup has failed")]
    private static partial void LogFailure(ILogger logger, Exception error);

    private void Await(ArchiveStage stage, long microsMax, Func<bool> isOver, Action next) =>
        (Stage, _wait) = (stage, (access.Host.NowMicros + microsMax, isOver, next));

    private void Run<T>(ArchiveStage stage, Func<Repository, CancellationToken, Task<T>> step, Action<T> next)
    {
        Stage = stage;
        T result = default!;
        _session.Run(async (repository, stop) => result = await step(repository, stop), failure =>
        {
            if (failure is null)
            {
                next(result);
                return;
            }
            if (failure is not RepositoryException)
                LogFailure(seams.Logger, failure);
            // A short outage must not discard the snapshots that are being uploaded.
            _isOver = failure is not RepositoryException || Catalog is null;
            EndRound(failure.Message);
        });
    }

    private void EndRound(string? problem)
    {
        Stage = ArchiveStage.Resting;
        announce(problem);
    }

    private async Task<ArchiveCatalog> LoadAsync(Repository repository, CancellationToken stop)
    {
        await repository.CheckAsync(cluster.ClusterId, stop);
        if (_planner is not null)
            return Catalog!;
        var (catalog, failure) = await repository.LoadAsync(stop);
        if (failure is not null)
            throw failure;
        if (IsSuperseded = catalog.PromotedBy is not null)
            throw repository.Superseded();
        return catalog.Timeline <= Timeline ? catalog : throw new RepositoryException(
            $"{repository.Location} is in use by the survivors of a recovery that declared this node lost");
    }

    /// <summary>A node that hangs must not delay the backup of the shards that have a majority without it.</summary>
    private void Survey(ArchiveCatalog catalog)
    {
        Catalog ??= catalog;
        var (timeMs, nodes) = (access.Host.Clock.WallMs, calls.Nodes);
        var (shards, reshard) = (access.Meta.State.Shards, access.Meta.State.Reshards.Active);
        var reports = new SortedList<int, ReplicaReport[]>();
        foreach (var node in nodes)
            access.Questions.Ask(node, ArchiveCalls.Survey, true, answer => reports[node] = answer.Value ?? []);
        Await(ArchiveStage.Surveying, seams.RoundMicros / 2, () => reports.Count == nodes.Length, () =>
        {
            var (replicas, endMs) = (reports.Values.ToArray().SelectMany(all => all), access.Host.Clock.WallMs);
            Run(ArchiveStage.Planning, (_, _) => Task.FromResult(Plan(catalog, SurveyOf(replicas, endMs))), Order);
        });

        ArchiveSurvey SurveyOf(IEnumerable<ReplicaReport> replicas, long endMs) => new(
            timeMs, Timeline, [.. shards.Values.Select(shard => shard.Range())], reshard,
            replicas.ToLookup(replica => replica.Shard))
        {
            LagMs = Math.Clamp(endMs - (replicas.Min(each => (long?)each.WallMs) ?? 0), 0, ClusterClock.AgreementMs),
            Predecessor = Predecessor,
        };
    }

    /// <summary>There are no orders if this controller must not write to the repository.</summary>
    private (ArchiveSurvey Survey, Upload[]? Orders) Plan(ArchiveCatalog catalog, ArchiveSurvey survey)
    {
        Diverge(LogContinuity.FindDiverged(catalog, survey));
        if (_planner is null && catalog.Writer != 0 && seams.IsCopy()
            && WriterTurn.MayBeInUse(catalog, survey, calls.Process))
        {
            _divergence ??= "the controller's data directory was copied or moved, and the original may still use "
                + $"{_settings.Location}. Run `ctl backup start --to OTHER`, or, if the original is gone for good, "
                + "`ctl backup stop --yes` and then `ctl backup start`";
        }
        if (HasDiverged || (_planner is null && !_turn.TryTake(catalog, survey, calls.Process)))
            return (survey, null);
        (Catalog, _planner) = (catalog, _planner ?? new ArchivePlanner(_settings));
        var orders = _planner.Plan(catalog, survey, [.. _uploads.Select(upload => upload.Order)]);
        return (survey, [.. orders.Select(order => new Upload(order))]);
    }

    /// <summary>First lets the entries that were in progress during the survey commit. Slow uploads are recorded in a
    /// later round.</summary>
    private void Order((ArchiveSurvey Survey, Upload[]? Orders) plan)
    {
        if (plan.Orders is not { } orders)
        {
            EndRound(_divergence ?? (!_turn.HasRival ? null
                : $"another cluster with the same id is writing to {_settings.Location}, so one of the two runs on "
                + "copies of the other's disks; give each its own repository"));
            return;
        }
        Await(ArchiveStage.AwaitingCommits, seams.RoundMicros / 20, () => false, () =>
        {
            _uploads.AddRange(orders);
            foreach (var each in orders)
                calls.Order(each.Order, () => !_isOver && _uploads.Contains(each), result => each.Result = result);
            Await(
                ArchiveStage.Uploading, seams.RoundMicros * 3 / 4, () => orders.All(each => each.Result is not null),
                () => Record(plan.Survey, orders.Length));
        });
    }

    private void Record(ArchiveSurvey survey, int orderCount)
    {
        var (catalog, state) = (Catalog!, access.Meta.State);
        var finished = _uploads.FindAll(upload => upload.Result is not null);
        var results = finished.ConvertAll(upload => upload.Result!);
        Diverge(results.Min(result => result.Diverged));
        if (HasDiverged)
        {
            EndRound(_divergence);
            return;
        }
        var (revision, mayDelete) = (ArchivedMetadata.RevisionOf(state), !_deletion.IsRunning);
        var metadata = _metadata == (revision, catalog.Metadata.LastOrDefault()?.Revision)
            ? null : ArchivedMetadata.Of(state);
        var notes = new RepositoryNotes(
            _settings.RetentionMs, [.. state.Removed.Values.Where(node => node.IsLost).Select(node => node.DiskId)]);
        var problem = results.Select(result => result.Problem).FirstOrDefault(text => text is not null);
        var level = Features.Standbys.IsEnabledAt(state.FinalizedLevel) ? state.FinalizedLevel : 0;
        var demotion = RoleRecord.Of(state.Cluster).Demotion is { QuietMs: > 0 } last ? last : null;
        // A cluster that rejects requests would pass on a load of zero.
        var view = level > 0 && _load is not null && RoleRecord.Of(state.Cluster).Role == ClusterRole.Primary
            ? access.Meta.View(access.Routing.Map) : null;
        Run(ArchiveStage.Recording, AppendAsync, appended =>
        {
            var (manifest, next) = appended;
            // Another controller may have deleted the uploads that it did not know.
            _uploads.RemoveAll(upload => next is null || finished.Contains(upload));
            (Catalog, _planner) = next is null ? (catalog, null) : (next, _planner);
            if (next is not null && manifest.OldestMs is not null)
                DeleteUnused(next);
            if (next is null || manifest.Successions.Length > 0 || finished.Count > orderCount)
                _nextRoundMicros = 0;
            else if (manifest.Segments.Sum(segment => segment.Spans.Sum(span => span.Bytes)) >= BusyRoundBytes)
                _nextRoundMicros -= seams.RoundMicros / 2;
            EndRound(problem ?? _deletion.Problem);
        });

        async Task<(ArchiveManifest, ArchiveCatalog?)> AppendAsync(Repository repository, CancellationToken stop)
        {
            var manifest = _planner!.Conclude(catalog, survey, results) with
            {
                Writer = calls.Process,
                Level = level,
                Splitting = level > 0 && survey.Reshard is { Parents: [var parent] } split
                    ? new([parent.Id], [.. split.Children]) : null,
                Demotion = demotion?.Follows(catalog.Demotion) == true ? demotion : null,
                Metadata = metadata is null ? null : await SaveAsync(metadata, revision, repository, stop),
                Load = view is null ? null : await _load!.SaveAsync(repository, catalog, view, survey.TimeMs, stop),
                OldestMs = mayDelete ? ArchiveRetention.DueOldestMs(catalog, _settings, survey.TimeMs) : null,
            };
            problem ??= ClockProblemOf(survey);
            return (manifest, await repository.TryAppendAsync(catalog, manifest, notes, stop));
        }
    }

    private void DeleteUnused(ArchiveCatalog catalog)
    {
        var runningSince = _uploads.Select(upload => upload.Order.Sequence).Append(catalog.Sequence).Min();
        _deletion = (IsRunning: true, null);
        _session.Run(
            (repository, stop) => ArchiveRetention.DeleteAsync(repository, catalog, runningSince, stop),
            failure => _deletion = (IsRunning: false, failure?.Message));
    }

    private void Diverge(int? shard) => _divergence = shard is null ? null
        : $"shard {shard} does not continue the history in {_settings.Location}, because its disks were restored from "
        + "a snapshot or copied. The repository stays restorable, but new writes are not backed up; run "
        + "`ctl backup start --to OTHER`";

    private string? ClockProblemOf(ArchiveSurvey survey)
    {
        var latest = survey.Replicas.SelectMany(all => all).MaxBy(replica => replica.ClockMs);
        return latest?.ClockMs - access.Host.Clock.WallMs is > ClusterClock.AgreementMs and var aheadMs
            ? $"the time of shard {latest!.Shard} is {aheadMs / 1000} s ahead, so its writes count as that much later"
            : null;
    }

    /// <summary>The stored revision includes a checksum, because a disk that was restored from a snapshot reaches the
    /// same revision with other contents.</summary>
    private async Task<MetadataVersion?> SaveAsync(
        ArchivedMetadata metadata, string revision, Repository repository, CancellationToken stop)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(metadata, ArchiveJson.Default.ArchivedMetadata);
        _metadata = (revision, $"{revision}.{Crc32C.Compute(json):x8}");
        if (_metadata.Value.WithChecksum == Catalog!.Metadata.LastOrDefault()?.Revision)
            return null;
        var name = repository.NewName(Repository.Metadata, Catalog.Sequence + 1);
        var version = new MetadataVersion(access.Host.Clock.WallMs, _metadata.Value.WithChecksum, name);
        await repository.WriteAsync(name, json, stop);
        return version;
    }

    private sealed class Upload(UploadOrder order)
    {
        public UploadOrder Order => order;

        public UploadResult? Result { get; set; }
    }
}
