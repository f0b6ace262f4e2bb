using ShardStore.Balancer;
using ShardStore.Engine;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Keeps the <see cref="NodeSpeeds"/> in the replicated load history. Without that, a controller that has
/// just started would take all nodes for equal, and move shards back to a slow one.</summary>
internal static class SpeedHistory
{
    /// <summary>The newest steps may be empty after a time without a controller.</summary>
    private const int RecentSteps = 12;

    /// <summary>Null if the node has always had the usual speed.</summary>
    public static double? Read(LoadKeeper loads, NodeId node) =>
        loads.Series(KeyOf(node), loads.StepSeconds, RecentSteps).Values.LastOrDefault(float.IsFinite)
            is > 0 and var speed
            ? Math.Clamp(speed, NodeSpeeds.Min, NodeSpeeds.Max)
            : null;

    /// <summary>Called each second on the controller.</summary>
    public static void Record(LoadKeeper loads, NodeSpeeds speeds, MetaView view, long unixMs)
    {
        foreach (var node in view.Nodes.Select(node => new NodeId(node.Number)))
        {
            if (speeds.Of(node) is var speed && (speed != 1 || Read(loads, node) is not null))
                loads.Add(KeyOf(node), unixMs, speed);
        }
    }

    private static SeriesKey KeyOf(NodeId node) => new(SeriesKind.Node, node.Value, LoadMetric.Speed);
}
