using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Node.Control.Archive;

/// <summary>The shards of a cluster, with reports that their replicas made after <paramref name="TimeMs"/>.</summary>
internal sealed record ArchiveSurvey(
    long TimeMs, int Timeline, ShardRange[] Shards, ReshardRecord? Reshard, ILookup<int, ReplicaReport> Replicas)
{
    /// <summary>The split or merge whose children are in the slot map, while its parents still exist.</summary>
    public ReshardRecord? Retiring => Reshard is { Stage: ReshardStage.Retiring } ? Reshard : null;

    /// <summary>How far the slowest node's clock may be behind the controller's.</summary>
    public long LagMs { get; init; }

    /// <summary>The process of the last controller that this node has heard from since it started, or 0.</summary>
    public long Predecessor { get; init; }
}

/// <summary>Decides what the nodes upload, and up to which time the repository is then complete.
/// Deterministic.</summary>
internal sealed class ArchivePlanner(BackupSettings settings)
{
    private const long SnapshotPeriodMsMax = 86_400_000;

    /// <summary>A snapshot is also due once the log has reached both this size and a multiple of the shard's, which
    /// limits the work of a restore.</summary>
    private const long LogBytesMin = 64L << 20;
    private const int LogPerSnapshot = 8;

    /// <summary>Snapshots are recorded when their order is complete, so orders are kept short.</summary>
    private const long OrderBytes = 256L << 20;
    private const int OrderSnapshotsMax = 64;

    private const int TargetsKept = 32;

    /// <summary>Allows for a slow round between the time of a manifest and that of its entries.</summary>
    private const long RoundMsMax = 30_000;

    /// <summary>For recent surveys, the index up to which a shard must be archived to be complete at that time, and
    /// the leader that reported it.</summary>
    private readonly Queue<(long TimeMs, Dictionary<int, (ulong Index, Leadership Leader)> Shards)> _targets = new();
    private readonly LogContinuity _continuity = new();
    private long? _loadedMs;

    /// <summary>A node has at most one order for entries and one for snapshots, and so does a shard.</summary>
    public List<UploadOrder> Plan(ArchiveCatalog catalog, ArchiveSurvey survey, IReadOnlyList<UploadOrder> running)
    {
        _loadedMs ??= catalog.Versions.AtMs;
        var archived = catalog.ShardsOf(survey.Timeline);
        var targets = new Dictionary<int, (ulong, Leadership)>();
        var spans = new List<(int Node, LogSpan Span)>();
        var snapshots = new List<(int Node, SnapshotOrder Order)>();
        var awaited = AwaitedChildren(archived, survey);
        var logging = running.SelectMany(order => order.Spans).Select(span => span.Shard).ToHashSet();
        foreach (var range in survey.Shards.Concat(survey.Retiring?.Parents ?? []))
        {
            var (replicas, shard) = (survey.Replicas[range.Id], archived.GetValueOrDefault(range.Id));
            if (ReplicaReport.ConfirmedLeader(replicas) is not { } leader)
                continue;
            var source = shard is null ? null : SourceOf(shard, replicas);
            if (source is not null && !logging.Contains(range.Id) && SpanOf(shard!, leader, source) is { } span)
                spans.Add((source.Node, span));
            if (shard?.SealedMs is not null || replicas.Any(replica => replica.IsSealed))
                continue;
            targets[range.Id] = (leader.Last, Leadership.Of(leader));
            if (!awaited.Contains(range) && (source is null || IsSnapshotDue(shard!, leader, survey)))
                snapshots.Add((leader.Node, new SnapshotOrder(range, leader.Bytes, FollowsGap: source is null)));
        }
        // A later entry can carry an earlier time if a clock is set back, or belongs to a node that did not report.
        _targets.Enqueue((survey.TimeMs - survey.LagMs - ClusterClock.AgreementMs, targets));
        if (_targets.Count > TargetsKept)
            _targets.Dequeue();
        var blank = new UploadOrder(settings, catalog.ClusterId, catalog.Sequence + 1, survey.TimeMs);
        var copying = running.SelectMany(order => order.Snapshots).Select(each => each.Range.Id).ToHashSet();
        var orders = spans
            .GroupBy(each => each.Node, each => each.Span, (node, all) => blank with { Node = node, Spans = [.. all] })
            .Concat(snapshots.Where(each => !copying.Contains(each.Order.Range.Id)).GroupBy(
                each => each.Node, each => each.Order,
                (node, all) => blank with { Node = node, Snapshots = [.. MostUrgent(all)] }));
        return [.. orders.Where(order => !running.Any(other => (other.Node, other.Kind) == (order.Node, order.Kind)))];
    }

    public ArchiveManifest Conclude(ArchiveCatalog catalog, ArchiveSurvey survey, IReadOnlyList<UploadResult> results)
    {
        foreach (var result in results)
            _continuity.Note(result);
        var version = survey.Replicas.SelectMany(all => all).Select(each => each.Version).DefaultIfEmpty().Max();
        var manifest = new ArchiveManifest(survey.Timeline, new VersionBound(version, survey.TimeMs))
        {
            Segments = [.. results.Select(result => result.Segment).OfType<ArchivedSegment>()],
            Snapshots = [.. results.SelectMany(result => result.Snapshots)],
        };
        var archived = catalog.With(manifest).ShardsOf(survey.Timeline);
        var watermarks = archived.Values.Where(shard => CompleteMs(shard) > shard.ThroughMs)
            .GroupBy(CompleteMs, shard => shard.Range.Id, (timeMs, ids) => new Watermark(timeMs, [.. ids]));
        Succession[] successions = survey.Retiring is { } reshard
            && !reshard.Children.Any(child => archived.ContainsKey(child.Id))
            && reshard.Parents.All(parent => archived.GetValueOrDefault(parent.Id)?.SealedMs is not null)
            ? [new([.. reshard.Parents.Select(parent => parent.Id)], [.. reshard.Children])] : [];
        return manifest with { Watermarks = [.. watermarks], Successions = successions };
    }

    /// <summary>A leader that has just been moved lacks the entries before its checkpoint, but a follower has
    /// them.</summary>
    private static ReplicaReport? SourceOf(ArchivedShard shard, IEnumerable<ReplicaReport> replicas) => replicas
        .Where(replica => replica.First <= shard.Index + 1 && (replica.IsLeader || replica.Applied > shard.Index))
        .MaxBy(replica => (replica.IsLeader, replica.Applied));

    /// <summary>The children that need no snapshot yet, because their parents' logs can still be completed.</summary>
    private static ShardRange[] AwaitedChildren(Dictionary<int, ArchivedShard> archived, ArchiveSurvey survey)
    {
        return survey.Retiring is { } reshard && reshard.Parents.All(CanBeCompleted)
            && !reshard.Children.Any(child => archived.ContainsKey(child.Id)) ? [.. reshard.Children] : [];

        bool CanBeCompleted(ShardRange parent) => archived.TryGetValue(parent.Id, out var shard)
            && (shard.SealedMs is not null || ReplicaReport.ConfirmedLeader(survey.Replicas[parent.Id]) is null
                || SourceOf(shard, survey.Replicas[parent.Id])?.Last > shard.Index);
    }

    private static IEnumerable<SnapshotOrder> MostUrgent(IEnumerable<SnapshotOrder> due)
    {
        var bytes = 0L;
        return due.OrderByDescending(order => order.FollowsGap).Take(OrderSnapshotsMax)
            .TakeWhile((order, place) => (bytes += order.Bytes) <= OrderBytes || place == 0);
    }

    private LogSpan? SpanOf(ArchivedShard shard, ReplicaReport leader, ReplicaReport source)
    {
        _continuity.Ask(leader);
        var last = shard.SealedMs is null ? leader.Last : shard.Index;
        if (last <= shard.Index && _continuity.IsConfirmed(leader.Shard, Leadership.Of(leader)))
            return null;
        return new LogSpan(leader.Shard, shard.Index + 1, last)
        {
            Anchor = shard.Anchor,
            ArchivedMs = _continuity.IsAsLoaded(leader.Shard) && shard.Index > 0 ? _loadedMs + RoundMsMax : null,
        };
    }

    /// <summary>A log that release 1.3.0 has archived may join two histories. A new snapshot makes later times
    /// independent of it, and lets a verification find out.</summary>
    private bool IsSnapshotDue(ArchivedShard shard, ReplicaReport leader, ArchiveSurvey survey) =>
        shard.Bases[^1] is not { Snapshot: not null } newest
        || (_continuity.IsConfirmed(leader.Shard, Leadership.Of(leader)) && shard.Index > newest.Index
            && (shard.LogBytes > Math.Max(LogBytesMin, LogPerSnapshot * leader.Bytes)
                || newest.Anchor is null
                || survey.TimeMs - newest.FromMs > Math.Min(SnapshotPeriodMsMax, settings.RetentionMs)));

    private long CompleteMs(ArchivedShard shard) => _targets.LastOrDefault(
        each => each.Shards.TryGetValue(shard.Range.Id, out var target) && target.Index <= shard.Index
            && _continuity.IsConfirmed(shard.Range.Id, target.Leader)).TimeMs;
}
