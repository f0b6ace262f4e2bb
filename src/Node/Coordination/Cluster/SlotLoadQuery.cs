using System.Collections.Immutable;
using System.Numerics.Tensors;
using System.Runtime.InteropServices;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Adds up the <see cref="SlotHistory"/> of all nodes, because a shard's leader changes and its followers may
/// serve reads. A node that does not answer is left out. On the first loop.</summary>
public sealed class SlotLoadQuery(MetaGroup meta, ControlPlane control)
{
    /// <summary>The relative load of each slot of a shard, all zeros if it has had no requests.</summary>
    public void BySlot(ShardRange shard, Action<float[]> done) =>
        Sum(ControlKind.LoadBySlot, [shard], shard.LastSlot - shard.FirstSlot + 1, done);

    /// <summary>Each range's share of the requests to all of them, in each hour. Hours without requests take the mean
    /// share, or the share of the slots.</summary>
    public void SharesByHour(ImmutableArray<ShardRange> ranges, Action<ImmutableArray<float>[]> done) =>
        Sum(ControlKind.LoadByHour, ranges, ranges.Length * SlotHistory.Hours, loads => done(SharesOf(ranges, loads)));

    internal static ControlReply Answer(ControlRequest request, SlotHistory history)
    {
        Func<ShardRange, float[]> read = request.Kind == ControlKind.LoadBySlot ? history.BySlot : history.ByHour;
        var loads = (request.Ranges ?? []).Take(ReshardRules.ChildrenMax)
            .Where(range => range.FirstSlot >= 0 && range.Holds(range.LastSlot) && range.LastSlot < ShardMap.SlotCount)
            .SelectMany(read).ToArray();
        return new ControlReply { Id = request.Id, Ok = true, Reply = MemoryMarshal.AsBytes(loads.AsSpan()).ToArray() };
    }

    internal static void Add(ControlReply reply, float[] sums)
    {
        if (reply.Ok && reply.Reply.Length == sums.Length * sizeof(float))
            TensorPrimitives.Add(sums, MemoryMarshal.Cast<byte, float>(reply.Reply), sums);
    }

    internal static ImmutableArray<float>[] SharesOf(ImmutableArray<ShardRange> ranges, float[] loads)
    {
        var rows = loads.Chunk(SlotHistory.Hours).ToArray();
        var (total, slots) = (loads.Sum(), ranges[^1].LastSlot - ranges[0].FirstSlot + 1f);
        return [.. ranges.Zip(rows, (range, row) => SharesOf(
            row, rows, total > 0 ? row.Sum() / total : (range.LastSlot - range.FirstSlot + 1) / slots))];
    }

    private static ImmutableArray<float> SharesOf(float[] row, float[][] rows, float usual) =>
        [.. row.Select((load, hour) => rows.Sum(each => each[hour]) is > 0 and var all ? load / all : usual)];

    private void Sum(ControlKind kind, ImmutableArray<ShardRange> ranges, int length, Action<float[]> done)
    {
        var sums = new float[length];
        var nodes = meta.State.Nodes.Keys.ToArray();
        var left = nodes.Length;
        if (left == 0)
            done(sums);
        foreach (var node in nodes)
        {
            control.Ask(node, new ControlRequest { Id = 0, Kind = kind, Ranges = [.. ranges] }, reply =>
            {
                Add(reply, sums);
                if (--left == 0)
                    done(sums);
            });
        }
    }
}
