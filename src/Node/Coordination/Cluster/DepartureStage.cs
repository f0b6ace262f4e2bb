namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Why new clients should go to another node.</summary>
public enum DepartureStage
{
    None,

    /// <summary>A drain has moved all replicas off the node.</summary>
    Drained,

    /// <summary>The node is about to be removed from its cluster.</summary>
    Leaving,

    Stopping,
}
