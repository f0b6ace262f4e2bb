using Microsoft.Extensions.Logging;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Archive;

/// <summary>What the controller last reported about a continuous backup. <paramref name="Indexes"/> has the last
/// entry of each shard that the backup no longer needs.</summary>
public sealed record ArchiveProgress(
    BackupSettings Settings, IReadOnlyList<RestoreWindow> Windows, IReadOnlyDictionary<int, ulong> Indexes)
{
    public string? Problem { get; init; }

    /// <inheritdoc cref="ArchiveCoordinator.HasDiverged"/>
    public bool HasDiverged { get; init; }

    public bool IsBehind(long nowMs) => HasDiverged || AgeMs(nowMs) > ContinuousBackup.AgeMsMax;

    /// <summary>Counts from the start of the backup until a time is restorable.</summary>
    public long AgeMs(long nowMs) =>
        Math.Max(0, nowMs - (Windows is [.., var last] ? last.ToUnixMs : Settings.StartedMs));
}

/// <summary>A node's part in the continuous backup: it uploads what it is asked for, keeps unarchived entries in its
/// log, and runs the <see cref="ArchiveCoordinator"/> while it is the controller. Thread-safe.</summary>
public sealed partial class ContinuousBackup : IAsyncDisposable
{
    /// <summary>A backup whose newest restorable time is older than this has fallen behind.</summary>
    public const long AgeMsMax = 60_000;

    private static readonly TimeSpan s_roundPeriod = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan s_leaderPoll = TimeSpan.FromMilliseconds(500);

    private readonly MetadataAccess _access;
    private readonly ArchiveCalls _calls;
    private readonly ArchiveUploader[] _uploaders;
    private readonly ILogger _logger;
    private volatile ArchiveProgress? _progress;

    internal ContinuousBackup(ReplicaHosts hosts, MetadataAccess access, ILogger logger)
    {
        (_access, _calls, _logger) = (access, new ArchiveCalls(access), logger);
        _uploaders = [.. Enum.GetValues<UploadKind>().Select(_ => new ArchiveUploader(hosts))];
        access.ServeAsync(ArchiveCalls.Survey, async _ => Array.ConvertAll(
            await ReplicaReport.CollectAsync(hosts),
            report => report with { Process = _calls.Process, WallMs = access.Host.Clock.WallMs }));
        access.ServeAsync(ArchiveCalls.Upload, order => _uploaders[(int)order.Kind].PollAsync(order));
        access.ServeAsync(ArchiveCalls.Announce, progress => access.Host.AskAsync(() => TryAdopt(progress)));
        access.Meta.Machine.Changed += _ => FollowSettings();
        FollowSettings();
    }

    /// <summary>Null while there is no continuous backup.</summary>
    public ArchiveProgress? Progress => _progress;

    /// <summary>Why this node has not been able to start the backup that its settings ask for, or null.</summary>
    internal string? StartFailure { get; set; }

    /// <summary>The backup that this node's settings ask for has run since the node started.</summary>
    internal bool HasStartedAsConfigured { get; set; }

    public async ValueTask DisposeAsync()
    {
        foreach (var uploader in _uploaders)
            await uploader.DisposeAsync();
    }

    /// <summary>Creates the repository if necessary, and checks that each of the nodes can use it.</summary>
    /// <exception cref="RepositoryException">One of them cannot.</exception>
    internal async Task PrepareAsync(
        Repository repository, BackupSettings settings, IEnumerable<int> nodes, CancellationToken stop)
    {
        var probe = new UploadOrder(settings, _access.Routing.Map.ClusterId, Sequence: 0, TimeMs: 0);
        await repository.InitializeAsync(probe.ClusterId, stop);
        var results = await Task.WhenAll(nodes.Select(node => _calls.UploadAsync(probe with { Node = node }, stop)));
        if (Array.Find(results, result => result.Problem is not null) is { } failed)
            throw new RepositoryException($"every node needs the same repository and key, but {failed.Problem}");
    }

    internal async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            await Polling.NextAsync(s_leaderPoll, stop);
            if (_progress is null || await ControlledAsync(stop) is not { } cluster)
                continue;
            using var term = CancellationTokenSource.CreateLinkedTokenSource(stop);
            try
            {
                await CoordinateAsync(cluster, term.Token);
            }
            catch (RepositoryException failure)
            {
                Announce(cluster, coordinator: null, failure.Message);
                await Task.Delay(s_roundPeriod, stop);
            }
            finally
            {
                await term.CancelAsync();
            }
        }
    }

    [LoggerMessage(120, LogLevel.Warning, "The continuous backup has a problem: {Problem}")]
    private static partial void LogProblem(ILogger logger, string problem);

    private Task<ClusterRecord?> ControlledAsync(CancellationToken stop) => _access.Host.AskAsync(
        () => _access.Meta is { IsLeader: true, State.Cluster: { Backup: not null } cluster } ? cluster : null)
        .WaitAsync(stop);

    private async Task CoordinateAsync(ClusterRecord cluster, CancellationToken stop)
    {
        using var repository = Repository.Open(cluster.Backup!.Location, cluster.Backup.KeyFile);
        var coordinator = new ArchiveCoordinator(_access, _calls, repository, cluster, stop);
        while (await ControlledAsync(stop) is { } now
            && (now.Backup, now.Recoveries) == (cluster.Backup, cluster.Recoveries))
        {
            var pause = Task.Delay(s_roundPeriod, stop);
            try
            {
                var (problem, hasMore) = await coordinator.RunRoundAsync();
                Announce(cluster, coordinator, problem);
                if (hasMore)
                    continue;
            }
            // A short outage must not discard the snapshots that are being uploaded.
            catch (RepositoryException failure) when (coordinator.Catalog is not null)
            {
                Announce(cluster, coordinator, failure.Message);
            }
            await pause;
        }
    }

    private void Announce(ClusterRecord cluster, ArchiveCoordinator? coordinator, string? problem)
    {
        if (_progress is not { } known || known.Settings != cluster.Backup)
            return;
        var (catalog, hasDiverged) = (coordinator?.Catalog, coordinator?.HasDiverged == true);
        if (problem is not null && (known.Problem is null || hasDiverged != known.HasDiverged))
            LogProblem(_logger, problem);
        var indexes = catalog?.ShardsOf(cluster.Recoveries)
            .ToDictionary(each => each.Key, each => each.Value.ReleasedIndex);
        _calls.AnnounceToAll(new(known.Settings, catalog?.Windows() ?? known.Windows, indexes ?? known.Indexes)
        {
            Problem = problem,
            HasDiverged = hasDiverged,
        });
    }

    private void FollowSettings()
    {
        if (_access.Meta.State.Cluster?.Backup is var settings && settings == _progress?.Settings)
            return;
        _progress = settings is null ? null : new ArchiveProgress(settings, [], new Dictionary<int, ulong>());
        _access.Host.Archive.Update(_progress?.Indexes, isCurrent: true);
    }

    private bool TryAdopt(ArchiveProgress progress)
    {
        if (progress.Settings != _progress?.Settings)
            return false;
        var hasAdvanced = progress.Windows is [.., var newest] && _progress.Windows is [.., var before]
            && newest.ToUnixMs > before.ToUnixMs;
        _progress = progress;
        _access.Host.Archive.Update(
            progress.Indexes, isCurrent: hasAdvanced && progress.AgeMs(_access.Host.Clock.WallMs) < AgeMsMax);
        return true;
    }
}
