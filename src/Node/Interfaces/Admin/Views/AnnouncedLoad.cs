using ShardStore.Balancer;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Interfaces.Admin.Views;

/// <summary>An announcement with the load that it applies to.</summary>
internal sealed record AnnouncedLoad(Announcement When, UsageProfile Profile, IReadOnlySet<int> Shards)
{
    /// <summary>The minutes of the history reach back a little further than this.</summary>
    private const long PastMs = 3 * 3_600_000;

    /// <summary>The load during an event is compared with this many steps before it.</summary>
    private const int StepsBefore = 10;

    public string Scope => Profile switch
    {
        { Cluster: true } => "the cluster",
        { Tenant: { } tenant } => $"tenant {tenant}",
        { Tag: { } tag } => $"tag {tag}",
        { Shards: [var only] } => $"shard {only}",
        _ => $"shards {AdminProblem.Ranges(Profile.Shards.Select(id => (long)id))}",
    };

    /// <summary>Those to come and the events of the last hours, in the order of their starts.</summary>
    public static IEnumerable<AnnouncedLoad> All(ClusterReading reading, BalancingPolicy policy) => policy.Profiles
        .SelectMany(profile =>
        {
            var shards = ProfileShards.Resolve([profile], reading.View.Map).SelectMany(its => its.Shards).ToHashSet();
            return Announcement.Of(profile, reading.UnixMs - PastMs, reading.UnixMs)
                .Select(when => new AnnouncedLoad(when, profile, shards));
        }).OrderBy(load => load.When.StartMs);

    /// <summary>The fraction of a shard's requests that the factor multiplies.</summary>
    public double PartOf(ShardLoad shard) => Profile.Tenant is { } tenant
        ? shard.Tenants.Largest.Where(part => part.Name == tenant).Sum(part => part.Share)
        : Shards.Contains(shard.Id.Value) ? 1 : 0;

    public HashSet<NodeId> Holders(ClusterSnapshot snapshot) =>
        [.. snapshot.Shards.Where(shard => PartOf(shard) > 0).SelectMany(shard => shard.Replicas, (_, at) => at.Node)];

    /// <summary>The load during the event divided by that before it. Null if either was not measured.</summary>
    public double? ObservedFactor(LoadKeeper loads)
    {
        var width = NodePast.StepSeconds(loads);
        var widthMs = 1000L * width;
        var (start, end) = (When.StartMs / widthMs, When.EndMs / widthMs);
        var demand = new LoadMeasure(LoadMetric.DemandUnitsPerSecond);
        var keys = Profile.Tenant is { } tenant
            ? [new MeasureKey(SeriesKind.Tenant, TenantRules.IdOf(tenant), demand)]
            : Shards.Select(shard => new MeasureKey(SeriesKind.Shard, shard, LoadMeasure.Ops));
        var (before, during) = (0.0, 0.0);
        foreach (var series in keys.Select(key => loads.Series(key, width, firstBucket: start - StepsBefore)))
        {
            before += Mean(series, start - StepsBefore, start);
            during += Mean(series, (When.StartMs + widthMs - 1) / widthMs, end);
        }
        // One request per second on each side keeps an idle cluster from dividing by zero.
        return double.IsFinite(before + during) ? Math.Max(1, during) / Math.Max(1, before) : null;

        double Mean(LoadSeries series, long from, long to) => series.Values
            .Where((value, i) => float.IsFinite(value) && (series.StartUnixMs / widthMs) + i is var at
                && at >= from && at < to)
            .DefaultIfEmpty(float.NaN).Average();
    }
}
