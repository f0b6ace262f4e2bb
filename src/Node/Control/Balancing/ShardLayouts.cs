using System.Collections.Immutable;
using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Tells the planner what it needs to split and merge shards: their slots, the load of each slot, and where
/// they came from.</summary>
public sealed class ShardLayouts(LoadKeeper loads)
{
    /// <summary>Only the busiest shards, and those with the highest peaks, are candidates for a split by load.
    /// </summary>
    private const int BusyShardsMeasured = 8;
    private const int PeaksMeasured = 4;

    /// <summary>A child with more of its parent's slots than this says nothing about how divisible the data is.
    /// </summary>
    private const double CutShareMax = 0.6;

    /// <summary>A week of five-minute steps.</summary>
    private const int PeakSteps = 7 * 288;

    private readonly Lock _gate = new();

    /// <summary>Kept by slot and not by shard, so that children have their parent's figures at once.</summary>
    private readonly float[] _slotLoads = new float[ShardMap.SlotCount];

    /// <summary>The history changes once in a step, and reading all of it in every round would be slow.</summary>
    private readonly Dictionary<int, Peak> _peaks = [];
    private long _peaksStep;
    private (long Step, float[] Rates) _slotPeaks = (-1, []);

    /// <summary>The shards whose load per slot should be measured again.</summary>
    public static IEnumerable<ShardRange> ToMeasure(ClusterSnapshot snapshot)
    {
        var busiest = snapshot.Shards.Where(shard => shard is { Layout: not null, Demand.OpsPerSecond: > 0 })
            .OrderByDescending(shard => shard.Demand.OpsPerSecond).Take(BusyShardsMeasured);
        var bursty = snapshot.Shards
            .Where(shard => shard.Layout is { PeakOpsPerSecond: > 0 } layout && layout.LastSlot > layout.FirstSlot)
            .OrderByDescending(shard => shard.Layout!.PeakOpsPerSecond).Take(PeaksMeasured);
        return busiest.UnionBy(bursty, shard => shard.Id)
            .Select(shard => new ShardRange((int)shard.Id.Value, shard.Layout!.FirstSlot, shard.Layout.LastSlot));
    }

    /// <summary>Any thread.</summary>
    public void Note(ShardRange range, float[] slotLoads)
    {
        lock (_gate)
            slotLoads.CopyTo(_slotLoads, range.FirstSlot);
    }

    /// <summary>Whether any load per slot is known of a shard. Any thread.</summary>
    public bool IsMeasured(ShardEntry shard) => !SlotLoadsOf(shard.Range).IsEmpty;

    /// <summary>The snapshot is left as it is until all initial nodes have joined.</summary>
    public ClusterSnapshot Complete(ClusterSnapshot snapshot, MetaView view, long unixMs)
    {
        if (!view.HasAllInitialNodes)
            return snapshot;
        var records = view.Shards.ToDictionary(shard => shard.Id);
        var cooledMs = unixMs - (1000.0 * snapshot.Policy.Limits.CooldownSeconds);
        return snapshot with
        {
            Shards = [.. snapshot.Shards.Select(shard => records.TryGetValue((int)shard.Id.Value, out var record)
                ? shard with { Layout = LayoutOf(record, view, unixMs, cooledMs) }
                : shard)],
        };
    }

    private ShardLayout LayoutOf(ShardRecord shard, MetaView view, long unixMs, double cooledMs)
    {
        var range = new ShardRange(shard.Id, shard.FirstSlot, shard.LastSlot);
        var root = BootstrapShardOf(range.FirstSlot, view.FoundingShards);
        var crossings = view.Reshards.Crossings;
        var peak = PeakOf(shard.Id, unixMs);
        var layout = new ShardLayout(range.FirstSlot, range.LastSlot)
        {
            HasFailedToSplit = view.Reshards.HasFailedSince(shard.Id, cooledMs),
            SlotLoads = SlotLoadsOf(range),
            SlotPeaks = SlotPeaksOf(range, unixMs),
            PeakOpsPerSecond = peak.OpsPerSecond,
            PeakExecutionCores = peak.ExecutionCores,
            CrossedCuts = crossings.Bytes.IsEmpty ? []
                : [.. Enumerable.Range(range.FirstSlot, SlotsOf(range)).Select(at => crossings.WasCrossed(at, unixMs))],
            Root = root == BootstrapShardOf(range.LastSlot, view.FoundingShards) ? root : 0,
            SpreadSeconds = shard.SpreadSinceMs > 0 ? (unixMs - shard.SpreadSinceMs) / 1000.0 : null,
        };
        if (!view.Reshards.Origins.TryGetValue(shard.Id, out var origin))
            return layout;
        var isCut = SlotsOf(range) <= CutShareMax * SlotsOf(view.Reshards.Retired[origin.Parents[0]]);
        return layout with
        {
            AgeSeasons = (double)(unixMs - origin.CreatedMs) / loads.SeasonMs,
            AgeSeconds = (unixMs - origin.CreatedMs) / 1000.0,
            BytesShare = isCut ? origin.BytesShare : 0,
        };
    }

    private Peak PeakOf(int shard, long unixMs)
    {
        lock (_gate)
        {
            var step = unixMs / (1000L * loads.StepSeconds);
            if (step != _peaksStep)
                _peaks.Clear();
            _peaksStep = step;
            if (_peaks.TryGetValue(shard, out var known))
                return known;
        }
        var peak = ReadPeak(shard);
        lock (_gate)
            return _peaks[shard] = peak;
    }

    private Peak ReadPeak(int shard)
    {
        var ops = loads.Series(new MeasureKey(SeriesKind.Shard, shard, LoadMeasure.Ops), loads.StepSeconds);
        var cpuKey = new MeasureKey(SeriesKind.Shard, shard, new LoadMeasure(LoadMetric.CpuMicrosPerSecond));
        var cpu = loads.Series(cpuKey, loads.StepSeconds);
        var highest = Highest(ops);
        var highestMs = ops.StartUnixMs + (1000L * ops.StepSeconds * Array.IndexOf(ops.Values, highest));
        return new Peak(highest, cpu.At(highestMs) > 0 ? Highest(cpu) / 1e6 : null);

        static float Highest(LoadSeries series) => series.Values.Where(float.IsFinite).DefaultIfEmpty().Max();
    }

    private ImmutableArray<float> SlotPeaksOf(ShardRange range, long unixMs)
    {
        var step = unixMs / (1000L * loads.StepSeconds);
        (long Step, float[] Rates) known;
        lock (_gate)
            known = _slotPeaks;
        if (known.Step != step)
        {
            var steps = loads.Series(SlotIds.KeyOf(0), loads.StepSeconds, PeakSteps);
            var first = steps.StartUnixMs / (1000L * loads.StepSeconds);
            known = (step, steps.Values.Length == 0 ? []
                : new SlotSeries(loads, loads.StepSeconds, first, steps.Values.Length).Peaks());
            lock (_gate)
                _slotPeaks = known;
        }
        var slots = known.Rates.Length == 0 ? [] : known.Rates.AsSpan(range.FirstSlot, SlotsOf(range));
        return slots.ContainsAnyExcept(0f) ? [.. slots] : [];
    }

    private ImmutableArray<float> SlotLoadsOf(ShardRange range)
    {
        lock (_gate)
        {
            var slots = _slotLoads.AsSpan(range.FirstSlot, SlotsOf(range));
            return slots.ContainsAnyExcept(0f) ? [.. slots] : [];
        }
    }

    private static int SlotsOf(ShardRange range) => range.LastSlot - range.FirstSlot + 1;

    /// <summary>The inverse of how <see cref="BootstrapLayout"/> divides the slots.</summary>
    private static int BootstrapShardOf(int slot, int shards) => ((((slot + 1) * shards) - 1) / ShardMap.SlotCount) + 1;

    private sealed record Peak(float OpsPerSecond, double? ExecutionCores);
}
