namespace ShardStore.Node.Interfaces.Admin.Contracts;

/// <summary>POST /api/v1/purges and GET /api/v1/purges/{id}.</summary>
/// <param name="Id">Is higher for a later purge.</param>
/// <param name="IsDone">Every node has answered, and none has any of the deleted data.</param>
/// <param name="Nodes">The nodes that have answered.</param>
/// <param name="MissingNodes">The nodes that did not answer.</param>
public sealed record PurgeView(
    long Id, bool IsDone, IReadOnlyList<NodePurgeView> Nodes, IReadOnlyList<string> MissingNodes);

/// <param name="Name">The node's name.</param>
/// <param name="ReplicasLeft">The number of its replicas that are not purged yet.</param>
/// <param name="RewrittenBytes">How much of its stores it has rewritten.</param>
/// <param name="WaitsFor">Null once the node has nothing more to do.</param>
/// <param name="KeptFile">An RDB file from before the purge, which an operator has to delete.</param>
public sealed record NodePurgeView(
    string Name, int ReplicasLeft, long RewrittenBytes, string? WaitsFor, string? KeptFile);
