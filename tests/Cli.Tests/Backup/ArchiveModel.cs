using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Archive;
using ShardStore.Node.Shards.Replication;

namespace ShardStore.Cli.Tests.Backup;

/// <summary>A seeded cluster for the planner and the catalog: shards whose logs grow, are truncated, split and merged,
/// with clocks that differ, and with uploads that are slow, partial or lost.</summary>
internal sealed class ArchiveModel(int seed, bool losesLogs)
{
    private static readonly BackupSettings s_settings = new("/model", RetentionMs: 120_000, null, 0);

    private readonly Random _random = new(seed);

    /// <summary>In a third of the histories, the clocks differ by twice the usual limit.</summary>
    private readonly int _lagMs = seed % 3 == 0 ? 2_000 : 0;
    private readonly List<ShardRange> _map = [new(1, 0, 8191), new(2, 8192, 16383)];
    private readonly Dictionary<int, ulong> _first = [];
    private readonly List<(UploadOrder Order, UploadResult Result)> _running = [];
    private ArchivePlanner _planner = new(s_settings);
    private ReshardRecord? _reshard;

    public long NowMs { get; private set; } = 1_000_000;

    /// <summary>The newest time that a round can promise.</summary>
    public long CompleteMs => NowMs - 2_000 - _lagMs;

    public ArchiveCatalog Catalog { get; private set; } = new("model") { Metadata = [new(0, "", "metadata/0")] };

    public List<ArchiveManifest> Manifests { get; } = [];

    /// <summary>The time of each entry of each shard.</summary>
    public Dictionary<int, List<long>> Logs { get; } = new() { [1] = [0], [2] = [0] };

    public Dictionary<int, ShardRange[]> Children { get; } = [];

    public void RunRound(bool hasFaults)
    {
        NowMs += 4_000;
        Write();
        // A shard that is replaced before its first snapshot also leaves a gap.
        Reshard(mayStart: hasFaults && (losesLogs || Catalog.Windows().Length > 0));
        if (Happens(10) && losesLogs && _random.Next(1, Logs.Count + 1) is var truncated)
            _first[truncated] = (ulong)Logs[truncated].Count + 1;
        if (Happens(20))
        {
            _planner = new ArchivePlanner(s_settings);
            _running.Clear();
        }
        var reports = _map.Concat(_reshard?.Parents ?? []).Where(_ => !Happens(10)).Select(ReportOf);
        var survey = new ArchiveSurvey(NowMs, 0, [.. _map], _reshard, reports.ToLookup(report => report.Shard))
        {
            LagMs = _lagMs,
        };
        var orders = _planner.Plan(Catalog, survey, [.. _running.Select(each => each.Order)]);
        Write();
        _running.AddRange(orders.Select(order => (order, Happens(5) ? new() : Upload(order, isPartial: Happens(5)))));
        var finished = _running.FindAll(_ => !Happens(3));
        _running.RemoveAll(finished.Contains);
        Manifests.Add(_planner.Conclude(Catalog, survey, [.. finished.Select(each => each.Result)]) with
        {
            OldestMs = ArchiveRetention.DueOldestMs(Catalog, s_settings, NowMs),
        });
        Catalog = Catalog.With(Manifests[^1]);

        bool Happens(int oneIn) => hasFaults && _random.Next(oneIn) == 0;
    }

    private void Write()
    {
        foreach (var log in _map.Where(range => _random.Next(1 + (range.Id % 3 * 8)) == 0)
            .Select(range => Logs[range.Id]))
            log.Add(Math.Max(log[^1], NowMs + _random.Next(-1_999 - _lagMs, 2_000)));
    }

    private void Reshard(bool mayStart)
    {
        if (_reshard?.Children.All(child => Catalog.ShardsOf(0).ContainsKey(child.Id)) == true
            || (losesLogs && _random.Next(8) == 0))
            _reshard = null;
        if (_reshard is not null || !mayStart || _random.Next(4) != 0)
            return;
        var at = _random.Next(_map.Count);
        var parents = _map.Skip(at).Take(_random.Next(1, 3)).ToArray();
        var (first, last, id) = (parents[0].FirstSlot, parents[^1].LastSlot, Logs.Count + 1);
        ShardRange[] children = parents.Length == 2 || first == last ? [new(id, first, last)]
            : [new(id, first, (first + last) / 2), new(id + 1, ((first + last) / 2) + 1, last)];
        foreach (var parent in parents)
        {
            Logs[parent.Id].Add(Logs[parent.Id][^1]);
            Children[parent.Id] = children;
        }
        Array.ForEach(children, child => Logs[child.Id] = [parents.Max(parent => Logs[parent.Id][^1])]);
        _map.RemoveRange(at, parents.Length);
        _map.InsertRange(at, children);
        _reshard = new(id, default, [.. parents], [.. children]) { Stage = ReshardStage.Retiring, StartedMs = 0 };
    }

    private ReplicaReport ReportOf(ShardRange range)
    {
        var (replica, last) = ((ulong)_random.Next(1, 4), (ulong)Logs[range.Id].Count);
        return new ReplicaReport(range.Id, replica, Term: 1, _first.GetValueOrDefault(range.Id, 1UL), last, last)
        {
            IsLeader = true,
            IsSealed = Children.ContainsKey(range.Id),
            Voters = [replica],
            Process = 1,
        };
    }

    private UploadResult Upload(UploadOrder order, bool isPartial)
    {
        var spans = order.Spans.Where(span => span.First <= span.Last)
            .Select(span => isPartial ? span with { Last = span.First } : span).Select(span =>
            Children.ContainsKey(span.Shard) && span.Last == (ulong)Logs[span.Shard].Count
                ? span with { SealedMs = Logs[span.Shard][^1] } : span);
        var snapshots = order.Snapshots.Select(wanted =>
        {
            var log = Logs[wanted.Range.Id];
            log.Add(log[^1]);
            var added = new ShardBase((ulong)log.Count, Math.Max(log[^1], order.TimeMs))
            {
                Snapshot = new("s", 1, 1),
                Anchor = new(1, 0, null),
            };
            return new ArchivedSnapshot(wanted.Range, added, order.Sequence, wanted.FollowsGap);
        });
        return new()
        {
            Segment = new(new Blob("l", 1, 1), order.Sequence, [.. spans]),
            Snapshots = [.. snapshots],
            Confirmed = [.. order.Spans.Select(span => span.Shard)],
        };
    }
}
