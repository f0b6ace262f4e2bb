using System.Numerics.Tensors;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>A period of the requests to the slots, which splits and merges leave unchanged. The load of a range that
/// does not belong to one of its hot slots counts as evenly spread. NaN means that nothing was measured.</summary>
internal sealed class SlotSeries(LoadKeeper loads, int widthSeconds, long firstBucket, int buckets)
{
    /// <summary>A slot is hot from this share of the cluster's requests, and this rate. In a nearly idle cluster, any
    /// slot would reach the share by chance.</summary>
    private const float HotShareMin = 0.005f, HotPerSecondMin = 10;

    private readonly ILookup<int, int> _hotSlots = loads.HotSlots().ToLookup(slot => slot / SlotIds.RangeSlots);
    private readonly RangeLoad?[] _ranges = new RangeLoad?[SlotIds.Ranges];

    /// <summary>Adds the nodes' reports to the history. An idle cluster adds nothing.</summary>
    public static void Record(LoadKeeper loads, IEnumerable<SlotRate> reports, long unixMs)
    {
        var rates = reports.Where(rate => rate.Id >= 0 && SlotIds.SlotOf(rate.Id) < ShardMap.SlotCount)
            .AggregateBy(rate => rate.Id, 0f, (sum, rate) => sum + rate.PerSecond).ToDictionary();
        var total = rates.Where(rate => rate.Key < SlotIds.Ranges).Sum(rate => rate.Value);
        if (!(total > 0))
            return;
        var hot = rates
            .Where(rate => rate.Key >= SlotIds.Ranges && rate.Value >= Math.Max(HotPerSecondMin, HotShareMin * total))
            .OrderByDescending(rate => rate.Value).Take(SlotIds.HotMax).Select(rate => rate.Key);
        foreach (var id in Enumerable.Range(0, SlotIds.Ranges).Concat(hot))
            loads.Add(SlotIds.KeyOf(id), unixMs, rates.GetValueOrDefault(id));
    }

    /// <summary>For each bucket, the fraction of the requests to some slots that went to a part of them.</summary>
    /// <param name="part">The first and the last slot of the part.</param>
    /// <param name="whole">The same of all of them.</param>
    /// <param name="assumedMax">The result is NaN if a larger fraction rests on assuming an even spread.</param>
    public LoadSeries Shares((int First, int Last) part, (int First, int Last) whole, float assumedMax = 1)
    {
        var ((ofPart, assumed), (ofWhole, _)) = (Sum(part), Sum(whole));
        for (var i = 0; i < buckets; i++)
        {
            var isKnown = ofWhole[i] > 0 && assumed[i] <= assumedMax * ofWhole[i];
            ofPart[i] = isKnown ? Math.Min(1, ofPart[i] / ofWhole[i]) : float.NaN;
        }
        return new LoadSeries(widthSeconds, firstBucket * widthSeconds * 1000L, ofPart);
    }

    /// <summary>The highest rate of each slot, whenever it occurred.</summary>
    public float[] Peaks()
    {
        var peaks = new float[ShardMap.SlotCount];
        for (var range = 0; range < SlotIds.Ranges; range++)
        {
            var (rest, hot) = RangeOf(range);
            peaks.AsSpan(range * SlotIds.RangeSlots, SlotIds.RangeSlots).Fill(Peak(rest) / SlotIds.RangeSlots);
            foreach (var (slot, load) in hot)
                peaks[slot] += Peak(load);
        }
        return peaks;

        static float Peak(float[] load) => TensorPrimitives.MaxNumber<float>(load) is > 0 and var peak ? peak : 0;
    }

    private (float[] Load, float[] Assumed) Sum((int First, int Last) slots)
    {
        var (sum, assumed) = (new float[buckets], new float[buckets]);
        for (var range = slots.First / SlotIds.RangeSlots; range <= slots.Last / SlotIds.RangeSlots; range++)
        {
            var (first, (rest, hot)) = (range * SlotIds.RangeSlots, RangeOf(range));
            var count = Math.Min(slots.Last + 1, first + SlotIds.RangeSlots) - Math.Max(slots.First, first);
            TensorPrimitives.MultiplyAdd(rest, count / (float)SlotIds.RangeSlots, sum, sum);
            if (count < SlotIds.RangeSlots)
                TensorPrimitives.Add(assumed, rest, assumed);
            foreach (var (_, load) in hot.Where(each => each.Slot >= slots.First && each.Slot <= slots.Last))
                TensorPrimitives.Add(sum, load, sum);
        }
        return (sum, assumed);
    }

    private RangeLoad RangeOf(int range)
    {
        if (_ranges[range] is { } known)
            return known;
        var rest = Read(range, missing: float.NaN);
        (int Slot, float[] Load)[] hot =
            [.. _hotSlots[range].Order().Select(slot => (slot, Read(SlotIds.OfSlot(slot), missing: 0)))];
        for (var i = 0; i < buckets; i++)
        {
            // The mean of a slot covers only the time in which it was hot, so it can exceed that of its range.
            foreach (var (_, load) in hot)
                rest[i] -= load[i] = Math.Min(load[i], rest[i]);
        }
        return _ranges[range] = new RangeLoad(rest, hot);
    }

    private float[] Read(int id, float missing)
    {
        var key = new MeasureKey(SeriesKind.Slots, id, new LoadMeasure(LoadMetric.OpsPerSecond));
        var (series, values) = (loads.Series(key, widthSeconds, firstBucket: firstBucket), new float[buckets]);
        for (var i = 0; i < buckets; i++)
        {
            var value = series.At((firstBucket + i) * widthSeconds * 1000L);
            values[i] = float.IsFinite(value) ? value : missing;
        }
        return values;
    }

    private sealed record RangeLoad(float[] Rest, (int Slot, float[] Load)[] Hot);
}
