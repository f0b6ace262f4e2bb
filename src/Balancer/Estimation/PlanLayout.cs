namespace ShardStore.Balancer;

/// <summary>The nodes, the shards and the placement of a snapshot, by index in id order and without any load.</summary>
internal sealed class PlanLayout
{
    public PlanLayout(ClusterSnapshot snapshot)
    {
        (Nodes, Shards) = (IdOrder.Sorted(snapshot.Nodes), IdOrder.Sorted(snapshot.Shards));
        Zones = new ZoneTable(snapshot, Nodes);
        (Index, Traits) = (new NodeIndex(Nodes), new NodeTraits(Nodes, Zones));
        for (var node = 0; node < Nodes.Length; node++)
            Index.TryAdd(Nodes[node].Id, node);
        Placement = new PlanPlacement(Shards, Index, Nodes.Length);
    }

    public NodeLoad[] Nodes { get; }
    public ShardLoad[] Shards { get; }
    public NodeIndex Index { get; }
    public ZoneTable Zones { get; }
    public NodeTraits Traits { get; }
    public PlanPlacement Placement { get; }
}
