using System.Collections.Immutable;
using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>The load history of the whole cluster as this node knows it. The controller adds samples; what it
/// replicates through the meta group is merged here on every node, so that a new controller starts with the past.
/// Any thread.</summary>
public sealed class LoadKeeper(int stepSeconds)
{
    private readonly Lock _lock = new();
    private readonly LoadRollups _rollups = new(stepSeconds);

    public int StepSeconds { get; } = stepSeconds;

    /// <summary>The length of a forecast season, normally a day.</summary>
    public long SeasonMs { get; init; } = 86_400_000;

    /// <summary>The shards that inherit the history of others.</summary>
    public ImmutableSortedDictionary<int, ShardOrigin> Origins
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = ReshardState.Empty.Origins;

    /// <summary>The slots of those shards and of their parents.</summary>
    public ShardMap? Map { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The history of a snapshot is being merged: it has a gap that nobody should forecast from.</summary>
    public bool IsCatchingUp { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Steps of the forecasts that are kept.</summary>
    public int StepsKept => _rollups.Levels.First(level => level.WidthSeconds == StepSeconds).BucketsMax;

    private InheritedShares Shares => LazyInitializer.EnsureInitialized(ref field, () => new InheritedShares(this));

    /// <summary>Everything the cluster said of itself within the last seconds.</summary>
    public void AddSamples(ClusterTelemetry telemetry, long nowMonotonicMs, long unixMs, long ageMsMax)
    {
        lock (_lock)
        {
            foreach (var node in telemetry.Nodes())
            {
                if (node.AgeMs(nowMonotonicMs) <= ageMsMax)
                    _rollups.Add(node.Utilization, unixMs);
            }
            foreach (var demand in telemetry.Demands())
            {
                if (demand.AgeMs(nowMonotonicMs) > Shards.Telemetry.DemandDeltas.RefreshSeconds * 3_000)
                    continue;
                _rollups.Add(demand.Demand, unixMs);
                var size = new SeriesKey(SeriesKind.Shard, demand.Demand.ShardId, LoadMetric.StoredBytes);
                _rollups.Add(size, unixMs, demand.Demand.SizeBytes);
            }
        }
    }

    public void Add(SeriesKey key, long unixMs, double value)
    {
        lock (_lock)
            _rollups.Add(key, unixMs, value);
    }

    public IReadOnlyList<byte[]> TakeBatches(long unixMs)
    {
        lock (_lock)
            return _rollups.TakeBatches(unixMs);
    }

    public bool TryMerge(ReadOnlySpan<byte> batch, out string? error, bool isImport = false)
    {
        bool isMerged;
        lock (_lock)
            isMerged = _rollups.TryMerge(batch, out error, isImport);
        if (isImport || IsCatchingUp)
            Shares.Clear();
        return isMerged;
    }

    /// <summary>A node's smoothed CPU utilization in the last seconds, oldest first.</summary>
    public ImmutableArray<double> RecentCpu(int node)
    {
        var key = new SeriesKey(SeriesKind.Node, node, LoadMetric.CpuShare);
        var seconds = Series(key, 1, CpuSmoothing.Seconds).Values.Where(float.IsFinite);
        return CpuSmoothing.Medians([.. seconds.Select(second => (double)second)]);
    }

    public LoadSeries Series(SeriesKey key, int widthSeconds, int bucketsMax = int.MaxValue)
    {
        lock (_lock)
            return _rollups.Series(key, widthSeconds, bucketsMax);
    }

    public LoadSeries Series(
        MeasureKey key, int widthSeconds, int bucketsMax = int.MaxValue, long firstBucket = long.MinValue)
    {
        LoadSeries own;
        lock (_lock)
            own = _rollups.Series(key, widthSeconds, bucketsMax, firstBucket);
        var widthMs = widthSeconds * 1000L;
        if (key.Kind != SeriesKind.Shard || !Origins.TryGetValue(key.Id, out var origin)
            || firstBucket > origin.CreatedMs / widthMs || own.Values.Length >= bucketsMax)
            return own;
        LoadSeries[] parents =
            [.. origin.Parents.Select(id => Series(key with { Id = id }, widthSeconds, bucketsMax, firstBucket))];
        var whole = key.Measure.Whole == LoadMetric.StoredBytes
            ? InheritedLoad.Of(own, parents, origin with { LoadShares = [(float)origin.BytesShare] }, SeasonMs)
            : InheritedLoad.Of(own, parents, origin, SeasonMs, Shares.Of(origin, Map));
        var kept = Math.Min(bucketsMax, _rollups.Levels.First(level => level.WidthSeconds == widthSeconds).BucketsMax);
        var extra = Math.Max(0, whole.Values.Length - kept);
        return new LoadSeries(widthSeconds, whole.StartUnixMs + (extra * widthMs), whole.Values[extra..]);
    }

    internal byte[] Encode(IReadOnlyList<LoadBlock> blocks)
    {
        lock (_lock)
            return _rollups.Encode(blocks);
    }

    public int PastChanges(MeasureKey key)
    {
        lock (_lock)
            return _rollups.PastChanges(key);
    }

    public IReadOnlyList<SeriesKey> Keys()
    {
        lock (_lock)
            return [.. _rollups.Keys];
    }

    /// <inheritdoc cref="LoadRollups.HotSlots"/>
    public IReadOnlyList<int> HotSlots()
    {
        lock (_lock)
            return [.. _rollups.HotSlots];
    }

    public IReadOnlyList<int> WidthsSeconds() => [.. _rollups.Levels.Select(level => level.WidthSeconds)];
}
