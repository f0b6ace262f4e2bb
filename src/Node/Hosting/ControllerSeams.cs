using Microsoft.Extensions.Logging;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Control.Scaling;
using ShardStore.Node.Coordination.Cluster;
using ShardStore.Node.Network.Clocks;

namespace ShardStore.Node.Hosting;

/// <summary>What balancing and scaling get from the process: the forecasts, the load samples with the clock by which
/// they age, and the provider.</summary>
internal sealed record ControllerSeams(BalancerService Balancer, LoadKeeper Loads, IClock Clock, ILogger Logger)
{
    public required ScaleDecider Decider { get; init; }

    public (BalancingLoop, Autoscaler) NewJobs(MetadataAccess cluster)
    {
        var balancing = new BalancingLoop(cluster, this);
        var scaling = new Autoscaler(cluster, Balancer, Decider, error => ControllerLog.ScalingFailed(Logger, error));
        cluster.Meta.Machine.Changed += balancing.OnChanged;
        cluster.Meta.Machine.JoinDeferred += scaling.OnJoinDeferred;
        return (balancing, scaling);
    }
}
