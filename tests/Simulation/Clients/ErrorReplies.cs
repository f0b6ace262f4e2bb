using ShardStore.Simulation.Nodes;

namespace ShardStore.Simulation.Clients;

/// <summary>What a client may conclude from an error reply.</summary>
internal static class ErrorReplies
{
    public static int? RedirectedNode(string error) =>
        Has(error, "MOVED ") ? ClusterShape.NodeAt(int.Parse(error[(error.LastIndexOf(':') + 1)..])) : null;

    public static bool IsUnknownOutcome(string error) => Has(error, "SHARDSTORE.UNKNOWN");

    /// <summary>The node has reached maxmemory, or has been running a script for too long because it was paused.
    /// </summary>
    public static bool IsOverLimit(string error, SimulatedCluster cluster) =>
        error.Replace("EXECABORT Transaction discarded because of: ", "", StringComparison.Ordinal) is var cause
        && ((cluster.Evicts && Has(cause, "OOM ")) || Has(cause, "BUSY "));

    /// <summary>The command had no effect, and may be sent again.</summary>
    public static bool IsRefusal(string error, SimulatedCluster cluster) =>
        Has(error, "CLUSTERDOWN") || Has(error, "SHARDSTORE.OVERLOADED") || IsOverLimit(error, cluster)
        || error.EndsWith("requires all nodes to be upgraded first", StringComparison.Ordinal);

    private static bool Has(string error, string prefix) => error.StartsWith(prefix, StringComparison.Ordinal);
}
