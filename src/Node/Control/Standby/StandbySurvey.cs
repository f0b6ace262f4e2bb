using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;

namespace ShardStore.Node.Control.Standby;

/// <summary>Asks the nodes of a standby how far they are, and reports the result to all of them. A node that hangs
/// does not hold up the others. Owned by the controller's first loop.</summary>
internal sealed class StandbySurvey(MetadataAccess access, long startedMs)
{
    private readonly SortedDictionary<int, (Dictionary<int, ReplayReport> Shards, FollowerReport All)> _reports = [];
    private readonly HashSet<int> _asking = [];
    private long _nextMicros;

    /// <summary>The part of the progress that comes from the repository.</summary>
    public StandbyProgress Archive { get; set; } = new(startedMs, 0, 0);

    /// <summary>That of the last summary that was sent.</summary>
    public string? Problem { get; private set; }

    public ReplayReport? Find(int node, int shard) => _reports.GetValueOrDefault(node).Shards?.GetValueOrDefault(shard);

    public bool IsAnswering(int node) => _reports.ContainsKey(node);

    /// <summary>Null while no node has loaded the shard.</summary>
    public long? BytesOf(StandbyShard shard) =>
        ReportsOf(shard).Where(each => each.Report.UntilMs > 0).Max(each => (long?)each.Report.Bytes);

    public long FurthestMs(StandbyRecord standby) =>
        standby.Shards.SelectMany(ReportsOf).Max(each => (long?)each.Report.UntilMs) ?? 0;

    public void Tick(long nowMicros, long pauseMicros, StandbyRecord standby)
    {
        if (nowMicros < _nextMicros)
            return;
        _nextMicros = nowMicros + (pauseMicros / 2);
        var progress = Summarize(standby);
        Problem = progress.Problem;
        foreach (var node in access.Routing.Map.Nodes.Select(node => node.Number).Where(_asking.Add))
        {
            access.Questions.Ask(node, StandbyQuestions.Report, progress, answer =>
            {
                _asking.Remove(node);
                if (answer.Value is { } report)
                    _reports[node] = (report.Shards.ToDictionary(shard => shard.Id), report);
                else
                    _reports.Remove(node);
            });
        }
    }

    public StandbyProgress Summarize(StandbyRecord standby)
    {
        var shards = standby.Shards.Select(shard => (shard.Source, Reports: ReportsOf(shard).ToArray())).ToArray();
        var all = shards.SelectMany(shard => shard.Reports).ToArray();
        var problems = (
            from shard in shards
            from each in shard.Reports
            where each.Report.Problem is not null
            select (IsObstacle: shard.Reports.All(other => other.Report.Problem is not null),
                Text: $"{NameOf(each.Node)} cannot replay shard {shard.Source.Id}: {each.Report.Problem}")).ToArray();
        var obstacle = Array.Find(problems, problem => problem.IsObstacle).Text;
        return Archive with
        {
            ReplayedMs = shards.Min(shard => (long?)(shard.Reports.Max(each => (long?)each.Report.UntilMs) ?? 0)) ?? 0,
            VerifiedMs = all.Max(each => (long?)each.Report.VerifiedMs) ?? 0,
            Loaded = all.Count(each => each.Report.UntilMs > 0),
            BytesRead = _reports.Values.Sum(each => each.All.BytesRead),
            Obstacle = obstacle,
            Problem = Archive.Problem ?? obstacle ?? problems.FirstOrDefault().Text ?? _reports
                .Where(each => each.Value.All.Problem is not null)
                .Select(each => $"on {NameOf(each.Key)}: {each.Value.All.Problem}").FirstOrDefault(),
        };
    }

    private string? NameOf(int node) => access.Routing.Map.Node(node)?.Name;

    private IEnumerable<(int Node, ReplayReport Report)> ReportsOf(StandbyShard shard) =>
        shard.Nodes.Where(node => Find(node, shard.Id) is not null).Select(node => (node, Find(node, shard.Id)!));
}
