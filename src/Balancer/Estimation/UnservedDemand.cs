namespace ShardStore.Balancer;

/// <summary>A saturated node measures only the requests that it has served, so it never seems to need more than it
/// has.</summary>
public static class UnservedDemand
{
    /// <summary>Raises the demand of each saturated node and of the shards that it leads by what it has not served.
    /// </summary>
    public static ClusterSnapshot Add(ClusterSnapshot served)
    {
        var factors = served.Nodes.Where(node => node.UnservedShare > 0)
            .ToDictionary(node => node.Id, node => 1 + node.UnservedShare);
        if (factors.Count == 0)
            return served;
        var attributed = served.Shards.ToLookup(shard => shard.Leader, shard => shard.AttributedCpuCores ?? 0);
        return served with
        {
            Nodes = [.. served.Nodes.Select(node => Raise(node, node.UnservedShare * attributed[node.Id].Sum()))],
            Shards = [.. served.Shards.Select(
                shard => factors.TryGetValue(shard.Leader, out var factor) ? Raise(shard, factor) : shard)],
        };
    }

    private static NodeLoad Raise(NodeLoad node, double cores) => node with
    {
        Used = node.Used with { CpuCores = node.Used.CpuCores + cores },
        Utilization = node.Utilization with { Cpu = node.Utilization.Cpu + (cores / node.CapacityCores) },
        RecentCpu = [.. node.RecentCpu.Select(share => share + (cores / node.CapacityCores))],
    };

    private static ShardLoad Raise(ShardLoad shard, double factor) => shard with
    {
        Demand = shard.Demand with
        {
            ReadsPerSecond = factor * shard.Demand.ReadsPerSecond,
            WritesPerSecond = factor * shard.Demand.WritesPerSecond,
            BytesPerSecond = factor * shard.Demand.BytesPerSecond,
        },
        WrittenBytesPerSecond = factor * shard.WrittenBytesPerSecond,
        LatelyOpsPerSecond = factor * shard.LatelyOpsPerSecond,
        AttributedCpuCores = factor * shard.AttributedCpuCores,
    };
}
