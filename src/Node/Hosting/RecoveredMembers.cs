using System.Text.Json;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Network.Transport;

namespace ShardStore.Node.Hosting;

/// <summary>Completes the metadata with what the end of a starting node's log says about its cluster. The node does not
/// know that those entries are committed until there is a leader, and must not mistake empty nodes for its members
/// meanwhile. A node registers only in a cluster that exists, so any registration proves the bootstrap before it.
/// </summary>
internal sealed class RecoveredMembers
{
    private readonly Dictionary<int, NodeRecord> _nodes = [];
    private (FoundCluster Command, long UnixMs)? _bootstrap;

    /// <summary>Must be called before the node's loops start.</summary>
    public void Read(MetaGroup meta)
    {
        foreach (var payload in meta.Consensus.ReadPending())
        {
            // Most of the log is about load.
            if (payload.Span.IndexOf("\"DiskId\""u8) < 0 && payload.Span.IndexOf("\"NodeCount\""u8) < 0)
                continue;
            switch (JsonSerializer.Deserialize(payload.Span, MetaJson.Default.MetaEnvelope))
            {
                case (var unixMs, FoundCluster command):
                    _bootstrap ??= (command, unixMs);
                    break;
                case (_, ReportNode report):
                    _nodes.TryAdd(report.Node.Number, report.Node);
                    break;
            }
        }
    }

    public IEnumerable<NodeRecord> NodesOf(MetaState state) => state.Nodes.Values.Where(node => !node.IsAbsent)
        .Concat(_nodes.Values.Where(node => !IsSettled(state, node.Number)));

    public ClusterClaim ClaimOf(MetaState state)
    {
        if (state.Cluster is { } cluster)
            return new ClusterClaim(cluster.ClusterId, cluster.FoundedMs, HaveJoined(cluster.FoundingNodes), []);
        return _nodes.Count > 0 && _bootstrap is var (command, unixMs)
            ? new ClusterClaim(command.ClusterId, unixMs, HaveJoined(command.NodeCount), [])
            : ClusterClaim.None;

        bool HaveJoined(int count) => Enumerable.Range(1, count)
            .All(node => IsSettled(state, node) || _nodes.ContainsKey(node));
    }

    /// <summary>An absent node may still turn out to belong to an older cluster.</summary>
    private static bool IsSettled(MetaState state, int node) =>
        state.Nodes.GetValueOrDefault(node) is { IsAbsent: false } || state.Removed.ContainsKey(node);
}
