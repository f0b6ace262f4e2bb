using System.Collections.Concurrent;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>The share that the child of a split has had of its parent's requests, in each forecast step before the
/// split. It is computed once, because that reads the whole history of the parent's slots. Any thread.</summary>
internal sealed class InheritedShares(LoadKeeper loads)
{
    /// <summary>Where a cut divides a range with more of the parent's load, the origin's hourly shares are better,
    /// because they were measured slot by slot.</summary>
    private const float AssumedMax = 0.25f;

    private readonly ConcurrentDictionary<int, LoadSeries> _ofShards = [];

    /// <summary>The past has changed.</summary>
    public void Clear() => _ofShards.Clear();

    /// <summary>Null for the child of a merge, and while the slots of the shards or their history are unknown.
    /// </summary>
    public LoadSeries? Of(ShardOrigin origin, ShardMap? map)
    {
        if (_ofShards.TryGetValue(origin.Shard, out var known))
            return known;
        if (loads.IsCatchingUp || map is null || origin.Parents is not [var parent]
            || SlotsOf(map, origin.Shard) is not { } part || SlotsOf(map, parent) is not { } whole)
            return null;
        foreach (var gone in _ofShards.Keys.Where(shard => !loads.Origins.ContainsKey(shard)))
            _ofShards.TryRemove(gone, out _);
        var stepMs = 1000L * loads.StepSeconds;
        var first = loads.Series(SlotIds.KeyOf(part.FirstSlot / SlotIds.RangeSlots), loads.StepSeconds);
        var buckets = (int)Math.Clamp((origin.CreatedMs - first.StartUnixMs) / stepMs, 0, first.Values.Length);
        return _ofShards[origin.Shard] = new SlotSeries(loads, loads.StepSeconds, first.StartUnixMs / stepMs, buckets)
            .Shares((part.FirstSlot, part.LastSlot), (whole.FirstSlot, whole.LastSlot), AssumedMax);
    }

    private static ShardRange? SlotsOf(ShardMap map, int shard) =>
        map.Retired.TryGetValue(shard, out var range) ? range : map.Shard(shard)?.Range;
}
