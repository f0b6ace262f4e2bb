using System.Text.Json.Serialization;
using Microsoft.Extensions.Logging;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive.Objects;
using ShardStore.Node.Coordination.Cluster;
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

    /// <inheritdoc cref="ArchiveCatalog.Demotion"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Demotion? Demotion { get; init; }

    /// <summary>The <see cref="ArchiveManifest.Writer"/> of the controller that reports this.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Reporter { get; init; }

    public bool IsBehind(long nowMs) => HasDiverged || AgeMs(nowMs) > ContinuousBackup.AgeMsMax;

    /// <summary>Counts from the start of the backup until a time is restorable.</summary>
    public long AgeMs(long nowMs) =>
        Math.Max(0, nowMs - (Windows is [.., var last] ? last.ToUnixMs : Settings.StartedMs));
}

/// <summary>A node's part in the continuous backup: it uploads what it is asked for, keeps unarchived entries in its
/// log, and runs the <see cref="ArchiveCoordinator"/> while it is the controller. Owned by the first
/// loop, but any thread may use the properties.</summary>
public sealed partial class ContinuousBackup
{
    /// <summary>A backup whose newest restorable time is older than this has fallen behind.</summary>
    public const long AgeMsMax = 60_000;

    private readonly MetadataAccess _access;
    private readonly BackupSeams _seams;
    private readonly ArchiveCalls _calls;
    private readonly ArchiveUploader[] _uploaders;
    private readonly RepositoryFence _fence;
    private ArchiveCoordinator? _coordinator;
    private BackupSettings? _superseded;
    private volatile ArchiveProgress? _progress;

    internal ContinuousBackup(ReplicaHosts hosts, MetadataAccess access, BackupSeams seams, string diskId)
    {
        (_access, _seams, _calls) = (access, seams, new ArchiveCalls(access));
        _uploaders = [.. Enum.GetValues<UploadKind>().Select(_ => new ArchiveUploader(hosts, seams))];
        _fence = new RepositoryFence(access.Host, seams, diskId) { OnSuperseded = Supersede };
        access.Questions.Serve(ArchiveCalls.Survey, (_, done) => hosts.Collect(Report, reports => done(reports)));
        access.Questions.Serve(ArchiveCalls.Upload, (order, done) => _uploaders[(int)order.Kind].Poll(order, done));
        access.Questions.Serve(ArchiveCalls.Announce, progress => TryAdopt(progress));
        access.Meta.Machine.Changed += _ => FollowSettings();
        FollowSettings();
    }

    /// <summary>Null while there is no continuous backup.</summary>
    public ArchiveProgress? Progress => _progress;

    /// <summary>A standby has been promoted from the repository of the running backup. Only for the first loop.
    /// </summary>
    internal bool IsSuperseded => _superseded is { } settings && settings == _progress?.Settings;

    /// <summary>On the first loop, when <see cref="IsSuperseded"/> may have become true.</summary>
    internal event Action? Superseded;

    /// <summary>Null unless this node runs the rounds.</summary>
    internal ArchiveStage? Stage => _coordinator?.Stage;

    /// <summary>The node does not yet know whether the repository lists it as lost.</summary>
    internal bool IsFencePending => !_fence.HasTried && _progress is not null;

    /// <summary>Why this node has not been able to start the backup that its settings ask for, or null.</summary>
    internal string? StartFailure { get; set; }

    /// <summary>The backup that this node's settings ask for has run since the node started.</summary>
    internal bool HasStartedAsConfigured { get; set; }

    internal void Tick(long nowMicros)
    {
        foreach (var uploader in _uploaders)
            uploader.Tick(nowMicros);
        if (_progress is { } progress)
            _fence.Tick(nowMicros, progress);
        if (_coordinator?.IsRoundDue(nowMicros) == false)
        {
            _coordinator.Tick(nowMicros);
            return;
        }
        var cluster = _progress is not null && _access.Meta.IsLeader ? _access.Meta.State.Cluster : null;
        if (_coordinator?.CanContinue(cluster) == false)
        {
            _coordinator.Close();
            _coordinator = null;
        }
        if (cluster is not { Backup: { } settings })
            return;
        _coordinator ??= new(_access, _calls, _seams, cluster, problem => Announce(settings, problem))
        {
            Predecessor = _progress!.Reporter,
        };
        _coordinator.BeginRound(nowMicros);
    }

    /// <summary>Creates the repository if necessary, and checks that each of the nodes can use it. Any thread may call
    /// this.</summary>
    /// <exception cref="RepositoryException">One of them cannot.</exception>
    internal async Task PrepareAsync(
        Repository repository, BackupSettings settings, IEnumerable<int> nodes, CancellationToken stop)
    {
        var probe = new UploadOrder(settings, _access.Routing.Map.ClusterId, Sequence: 0, TimeMs: 0);
        await repository.InitializeAsync(probe.ClusterId, stop);
        var results = await Task.WhenAll(nodes.Select(node => _access.Host.CallAsync<UploadResult>(
            done => _calls.Order(probe with { Node = node }, () => !stop.IsCancellationRequested, done))))
            .WaitAsync(stop);
        if (Array.Find(results, result => result.Problem is not null) is { } failed)
            throw new RepositoryException($"every node needs the same repository and key, but {failed.Problem}");
    }

    [LoggerMessage(120, LogLevel.Warning, "The continuous backup has a problem: {Problem}")]
    private static partial void LogProblem(ILogger logger, string problem);

    private IEnumerable<ReplicaReport> Report(ReplicaHost host) =>
        ReplicaReport.AllOf(host).Select(each => each with { Process = _calls.Process, WallMs = host.Clock.WallMs });

    /// <summary>Does not wait for the answers, because the next round repeats it.</summary>
    private void Announce(BackupSettings settings, string? problem)
    {
        if (_progress is not { } known || known.Settings != settings)
            return;
        var (catalog, hasDiverged, timeline) = (_coordinator!.Catalog, _coordinator.HasDiverged, _coordinator.Timeline);
        if (_coordinator.IsSuperseded)
            Supersede(settings);
        if (problem is not null && (known.Problem is null || hasDiverged != known.HasDiverged))
            LogProblem(_seams.Logger, problem);
        _access.Host.Archive.SetUploaded(
            catalog?.ShardsOf(timeline).ToDictionary(each => each.Key, each => each.Value.Index));
        _access.Host.Background.Compute(
            () => known with
            {
                Windows = catalog?.Windows() ?? known.Windows,
                Indexes = catalog?.ShardsOf(timeline).ToDictionary(each => each.Key, each => each.Value.ReleasedIndex)
                    ?? known.Indexes,
                Problem = problem,
                HasDiverged = hasDiverged,
                Demotion = catalog?.Demotion,
                Reporter = catalog?.Level > 0 ? _calls.Process : 0,
            },
            progress => _access.Questions.Gather(_calls.Nodes, ArchiveCalls.Announce, progress, _ => { }),
            failure => LogProblem(_seams.Logger, failure.Message));
    }

    private void Supersede(BackupSettings settings)
    {
        _superseded = settings;
        Superseded?.Invoke();
    }

    private void FollowSettings()
    {
        if (_access.Meta.State.Cluster?.Backup is var settings && settings == _progress?.Settings)
            return;
        _progress = settings is null ? null : new ArchiveProgress(settings, [], new Dictionary<int, ulong>());
        _access.Host.Archive.Update(_progress?.Indexes);
        _access.Host.Archive.SetUploaded(null);
    }

    private bool TryAdopt(ArchiveProgress progress)
    {
        if (progress.Settings != _progress?.Settings)
            return false;
        _progress = progress;
        _access.Host.Archive.Update(progress.Indexes);
        return true;
    }
}
