using ShardStore.Balancer;
using ShardStore.Node.Interfaces.Admin;
using ShardStore.Node.Interfaces.Admin.Contracts;

namespace ShardStore.Cli.Ctl.Plan;

/// <summary>Adds the resources other than the CPU to the snapshot of a plan, from the forecasts of the nodes.</summary>
internal static class PlanLimits
{
    public static ClusterSnapshot Complete(ClusterSnapshot snapshot, IReadOnlyList<NodeForecastView> forecasts)
    {
        var byName = forecasts.ToDictionary(forecast => forecast.Node, forecast => forecast.Resources ?? []);
        var nodes = snapshot.Nodes.Select(node => Complete(node, byName.GetValueOrDefault(node.Name, [])))
            .ToDictionary(node => node.Id);
        var led = snapshot.Shards.ToLookup(shard => shard.Leader, shard => shard.Demand.OpsPerSecond)
            .ToDictionary(node => node.Key, node => Math.Max(1, node.Sum()));
        return snapshot with
        {
            Nodes = [.. nodes.Values],
            // A single shard's disk reads have no history, so a node's are divided among the shards that it leads.
            Shards = [.. snapshot.Shards.Select(shard => !nodes.TryGetValue(shard.Leader, out var leader) ? shard
                : shard with
                {
                    DiskReadsPerSecond = leader.Used.DiskReadsPerSecond * shard.Demand.OpsPerSecond / led[shard.Leader],
                })],
        };
    }

    private static NodeLoad Complete(NodeLoad node, IReadOnlyList<ResourceForecastView> views)
    {
        return node with
        {
            Capacity = Amounts((_, _) => 1),
            Used = Amounts(UsedShare) with { CpuCores = node.Used.CpuCores },
        };

        // Rates are compared with the shards' demand of the last hour.
        static double UsedShare(Resource resource, ResourceForecastView view) =>
            resource.IsFilled() ? view.Current : view.Past?.Values.Average() ?? view.Current;

        ResourceAmounts Amounts(Func<Resource, ResourceForecastView, double> share)
        {
            return new ResourceAmounts(0, Of(Resource.Memory), Of(Resource.DiskSpace), Of(Resource.Network))
            {
                DiskWriteBytesPerSecond = Of(Resource.DiskWrites),
                MaxMemoryBytes = Of(Resource.MaxMemory),
                DiskReadsPerSecond = Of(Resource.DiskReads),
            };

            double Of(Resource resource) => views.FirstOrDefault(view => view.Resource == Words.Of(resource))
                is { Capacity: { } capacity, IsBounded: false } known ? capacity * share(resource, known) : 0;
        }
    }
}
