namespace ShardStore.Balancer;

/// <summary>What one node served in a second, and the cores that this took.</summary>
/// <param name="ReadsPerSecond">The reads that it served as a leader.</param>
public readonly record struct CostSample(
    double ReadsPerSecond, double LeaderWritesPerSecond, double FollowerWritesPerSecond, double CpuCores)
{
    public EntryLoad Entry { get; init; }

    /// <inheritdoc cref="NodeLoad.LogEntriesPerSecond"/>
    public double LogEntriesPerSecond { get; init; }

    /// <summary>Leaves out the nodes that are starting or copying a shard. No request explains their CPU, so they would
    /// make an idle node look expensive and a request look free.</summary>
    public static IEnumerable<CostSample> Of(ClusterSnapshot second)
    {
        var (nodes, index) = (second.Nodes, NodeIndex.Of(second.Nodes.AsSpan()));
        var served = new (double Reads, double Led, double Followed)[nodes.Length];
        foreach (var shard in second.Shards)
        {
            foreach (var replica in shard.Replicas)
            {
                if (shard.Leader.IsNone || !index.TryFind(replica.Node, out var node))
                    continue;
                var leads = replica.Node == shard.Leader;
                served[node].Reads += leads ? shard.Demand.LeaderReadsPerSecond : 0;
                (leads ? ref served[node].Led : ref served[node].Followed) += shard.Demand.WritesPerSecond;
            }
        }
        var copying = second.CopyingNodes();
        return
            from each in nodes.Zip(served, (load, ops) => (load, ops))
            where each.load.IsSteady && !copying.Contains(each.load.Id)
            select new CostSample(each.ops.Reads, each.ops.Led, each.ops.Followed, each.load.Used.CpuCores)
            {
                Entry = each.load.Entry,
                LogEntriesPerSecond = each.load.LogEntriesPerSecond,
            };
    }
}
