using ShardStore.Balancer;

namespace ShardStore.Node.Control.Balancing;

/// <summary>Remembers the requests that have piled up on each node in its last samples. A stall of a moment looks like
/// a large overload in one sample, and a round would answer it with copies and splits.</summary>
internal sealed class LastingBacklogs
{
    private const int Samples = 3;

    private Dictionary<NodeId, double[]> _shares = [];

    public void Observe(ClusterSnapshot second) => _shares = second.Nodes.ToDictionary(
        node => node.Id,
        node => (double[])[.. (_shares.GetValueOrDefault(node.Id) ?? new double[Samples])[1..], node.UnservedShare]);

    /// <summary>The node with the part of its backlog that all those samples show.</summary>
    public NodeLoad Complete(NodeLoad node) =>
        node with { UnservedShare = Math.Min(node.UnservedShare, _shares.GetValueOrDefault(node.Id)?.Min() ?? 0) };
}
