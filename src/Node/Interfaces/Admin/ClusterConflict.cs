namespace ShardStore.Node.Interfaces.Admin;

/// <summary>Two clusters have been bootstrapped with the same initial nodes, and this node is in one of them.</summary>
/// <param name="IsSuspended">This cluster is the newer one, and serves no clients until an operator decides.</param>
/// <param name="Text">What has happened, and what to do.</param>
public sealed record ClusterConflict(bool IsSuspended, string Text)
{
    public static ClusterConflict WithOlder(string nodes) => new(IsSuspended: true,
        "this cluster has stopped serving, because an initial node that never joined it belongs to an older cluster: "
        + $"{nodes}. To keep the older cluster, stop all nodes of this one and start them with their original --dir. "
        + "To keep this cluster and abandon the older data, stop the nodes of the older cluster, run "
        + "`ctl keep-cluster` here, and start them with an empty --dir");

    public static ClusterConflict WithSecond(string nodes) => new(IsSuspended: false,
        $"a second cluster was bootstrapped with the same initial nodes, and runs on {nodes}. To keep this cluster, "
        + "stop the nodes of the other one and start them with their original --dir. To keep the other cluster and "
        + "abandon the data here, stop all nodes of this one, run `ctl keep-cluster` on the other one if it has "
        + "stopped serving, and start them with an empty --dir");
}
