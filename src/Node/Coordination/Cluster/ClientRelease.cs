namespace ShardStore.Node.Coordination.Cluster;

/// <summary>Asks a node that is about to be removed to answer and disconnect its clients.</summary>
internal static class ClientRelease
{
    /// <summary>The request that must be repeated until <see cref="HasClients"/> is false for its reply.</summary>
    /// <param name="notice">For how long the node is unready before it closes the connections, if some of them may
    /// have come through a load balancer.</param>
    public static ControlRequest Request(TimeSpan notice) =>
        new() { Id = 0, Kind = ControlKind.ReleaseClients, Index = (ulong)notice.TotalMilliseconds };

    public static bool HasClients(ControlReply reply) => reply.IsUnanswered || reply.Index > 0;
}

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
