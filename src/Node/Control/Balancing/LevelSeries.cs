using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Forecasts each shard's mix of requests and its size from the load history. Only the controller does so,
/// because a new one can repeat the backtests from that history. It is not thread-safe.</summary>
internal sealed class LevelSeries(LoadKeeper loads)
{
    /// <summary>The shards whose whole history is read in one round, so that a new controller's rounds stay short.
    /// </summary>
    private const int LoadsPerRoundMax = 32;

    private static readonly LoadMeasure[] s_measures =
    [
        new(LoadMetric.ReadsPerSecond), new(LoadMetric.WritesPerSecond), new(LoadMetric.BytesInPerSecond),
        new(LoadMetric.BytesOutPerSecond), new(LoadMetric.StoredBytes),
    ];

    private Dictionary<int, Known> _known = [];

    /// <param name="shards">The request rates, whose steps these series follow.</param>
    public void Update(IReadOnlyList<SeriesView> shards)
    {
        var (next, loadsLeft) = (new Dictionary<int, Known>(shards.Count), LoadsPerRoundMax);
        foreach (var (id, history, shape) in shards)
        {
            var shard = (int)id.Value;
            var known = _known.GetValueOrDefault(shard);
            var pastChanges = s_measures.Sum(measure => loads.PastChanges(new(SeriesKind.Shard, shard, measure)));
            if ((known?.PastChanges != pastChanges || history.LastStep - known.LastStep > history.Count)
                && loadsLeft-- > 0)
            {
                known = new(new(shape.StepSeconds, shape.SeasonSteps), pastChanges, history.LastStep - history.Count);
            }
            if (known is not null)
            {
                next[shard] = known.LastStep < history.LastStep && history.LastStep - known.LastStep <= history.Count
                    ? Advance(shard, known, history.LastStep, shape.SeasonSteps)
                    : known;
            }
        }
        _known = next;
    }

    public void Forget() => _known = [];

    /// <summary>Adds the forecasts to the shards, with the growth of data that profiles state.</summary>
    public ClusterSnapshot Complete(
        ClusterSnapshot snapshot, MetaView view, IEnumerable<TenantOutlook> tenants, long unixMs)
    {
        var declared = snapshot.Policy.Profiles.Any(profile => profile.DataGrowthPercentPerDay is not null)
            ? new DeclaredGrowth(
                ProfileShards.Resolve(
                    [.. snapshot.Policy.Profiles.Where(profile => profile.DataGrowthPercentPerDay is not null)
                        .Select(profile => profile with { GrowthPercentPerDay = null, Windows = [], Events = [] })],
                    view.Map),
                tenants.Select(tenant => (tenant.Rules.Name, tenant.Storage.Bytes, tenant.Storage.Trend)),
                snapshot.Shards.Sum(shard => (double)shard.SizeBytes))
            : DeclaredGrowth.None;
        return snapshot with { Shards = [.. snapshot.Shards.Select(shard => Complete(shard, declared, unixMs))] };
    }

    private ShardLoad Complete(ShardLoad shard, DeclaredGrowth declared, long unixMs)
    {
        var levels = !_known.TryGetValue(shard.Id.Value, out var known) ? ShardLevels.None : known.Levels with
        {
            AgeSeconds = Math.Max(0, (unixMs / 1000.0) - ((known.LastStep + 1) * loads.StepSeconds)),
        };
        return shard with
        {
            Levels = levels,
            DeclaredGrowthBytesPerSecond = declared.Of(shard.Id, shard.SizeBytes, levels.Trend),
        };
    }

    private Known Advance(int shard, Known known, long lastStep, int seasonSteps)
    {
        var (first, count) = (known.LastStep + 1, (int)(lastStep - known.LastStep));
        var rows = Array.ConvertAll(s_measures, measure => Read(new(SeriesKind.Shard, shard, measure), first, count));
        known.Forecaster.Add(
            [.. Enumerable.Range(0, count).Select(i => RequestMix.Of(rows[0][i], rows[1][i], rows[2][i], rows[3][i]))],
            rows[4]);
        return known with
        {
            LastStep = lastStep,
            Levels = known.Forecaster.Forecast(LevelForecaster.StepsAhead(seasonSteps)),
        };
    }

    /// <summary>Exactly these steps, with NaN where nothing was measured.</summary>
    private float[] Read(MeasureKey key, long first, int count)
    {
        var series = loads.Series(key, loads.StepSeconds, firstBucket: first);
        var values = new float[count];
        var offset = first - (series.StartUnixMs / (1000L * loads.StepSeconds));
        for (var i = 0; i < count; i++)
            values[i] = offset + i >= 0 && offset + i < series.Values.Length ? series.Values[offset + i] : float.NaN;
        return values;
    }

    private sealed record Known(ShardLevelForecaster Forecaster, int PastChanges, long LastStep)
    {
        public ShardLevels Levels { get; init; } = ShardLevels.None;
    }
}
