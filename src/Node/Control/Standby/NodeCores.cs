using System.Numerics.Tensors;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Shards.Telemetry;

namespace ShardStore.Node.Control.Standby;

/// <summary>The CPU that each node of a standby would use in each hour of the forecast season.</summary>
internal sealed class NodeCores(IEnumerable<NodeRecord> nodes)
{
    private readonly Dictionary<int, (double Capacity, float[] Cores)> _nodes =
        nodes.ToDictionary(node => node.Number, node => (node.CapacityCores, new float[SlotHistory.Hours]));

    public void Add(int node, float[] cores, float factor = 1) =>
        TensorPrimitives.MultiplyAdd(cores, factor, _nodes[node].Cores, _nodes[node].Cores);

    /// <summary>The share of its capacity that a node uses in its busiest hour, with a further load if there is one.
    /// </summary>
    public double PeakShare(int node, float[]? added = null, float factor = 1)
    {
        var ((capacity, cores), peak) = (_nodes[node], 0f);
        for (var hour = 0; hour < cores.Length; hour++)
            peak = Math.Max(peak, cores[hour] + (factor * (added?[hour] ?? 0)));
        return peak / capacity;
    }
}
