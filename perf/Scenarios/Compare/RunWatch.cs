namespace ShardStore.Scenarios.Compare;

/// <summary>What is read of a cluster while a run goes on.</summary>
internal sealed class RunWatch(CompareCluster cluster, ComparePlan plan)
{
    public NodeUse Use { get; } = new(cluster.NodeApis);
    public HeldSeconds Held { get; } = new(() => cluster.Held);
    public OutlookLog Outlooks { get; } = new(cluster.Api, plan.Script.HotShard);

    public Task RunAsync(CancellationToken stop) =>
        Task.WhenAll(Use.RunAsync(stop), Held.RunAsync(stop), Outlooks.RunAsync(stop));
}
