using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>A shard's requests from one zone. Those on a standalone port count in the zone of that node, and those on a
/// cluster port in the zone of the client's subnet.</summary>
public readonly record struct ZoneRate(string Zone, bool IsStandalone, double PerSecond);

/// <summary>
/// Where a shard's requests enter the cluster: their zones, and the node whose standalone port receives most of them.
/// That node has to forward them unless it is the leader.
/// </summary>
/// <param name="Node"><see cref="NodeId.None"/> if the shard is used only through cluster ports.</param>
/// <param name="PerSecond">The requests that enter there.</param>
/// <param name="TotalPerSecond">The requests on all ports of all nodes.</param>
public readonly record struct EntryNode(NodeId Node, double PerSecond, double TotalPerSecond)
{
    /// <summary>Fewer requests are not worth a transfer, and say little about where the clients are.</summary>
    internal const double PerSecondMin = 10;

    // The gap between these keeps a leadership from moving back and forth.
    internal const double AttractingShare = 0.75;
    private const double HoldingShare = 0.6;

    /// <summary>The rest of the total comes from clients whose zone is unknown.</summary>
    public ImmutableArray<ZoneRate> Zones { get => field.IsDefault ? [] : field; init; }

    internal bool Attracts => PerSecond >= Math.Max(PerSecondMin, AttractingShare * TotalPerSecond);

    /// <summary>An idle shard keeps its leader, because its clients will probably return to the same node.</summary>
    internal bool HaveClientsLeft(NodeId leader) =>
        TotalPerSecond >= PerSecondMin && (Node != leader || PerSecond < HoldingShare * TotalPerSecond);
}
