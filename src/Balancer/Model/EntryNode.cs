namespace ShardStore.Balancer;

/// <summary>
/// The node whose standalone port receives most of a shard's requests. It has to forward them unless it is the leader.
/// </summary>
/// <param name="Node"><see cref="NodeId.None"/> if the shard is used only through cluster ports.</param>
/// <param name="PerSecond">The requests that enter there.</param>
/// <param name="TotalPerSecond">The requests on all ports of all nodes.</param>
public readonly record struct EntryNode(NodeId Node, double PerSecond, double TotalPerSecond)
{
    /// <summary>Fewer requests are not worth a transfer, and say little about where the clients are.</summary>
    private const double PerSecondMin = 10;

    // The gap between these keeps a leadership from moving back and forth.
    private const double AttractingShare = 0.75;
    private const double HoldingShare = 0.6;

    internal bool Attracts => PerSecond >= Math.Max(PerSecondMin, AttractingShare * TotalPerSecond);

    /// <summary>An idle shard keeps its leader, because its clients will probably return to the same node.</summary>
    internal bool HaveClientsLeft(NodeId leader) =>
        TotalPerSecond >= PerSecondMin && (Node != leader || PerSecond < HoldingShare * TotalPerSecond);
}
