using ShardStore.Balancer;
using ShardStore.Balancer.Forecasting;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Control.Balancing;
using ShardStore.Node.Network.Clocks;
using ShardStore.Node.Shards.Routing;
using ShardStore.Node.Shards.Telemetry;
using ShardStore.Simulation.Nodes;
using ShardDemand = ShardStore.Node.Shards.Telemetry.ShardDemand;

namespace ShardStore.Simulation.Jobs;

/// <summary>The balancer of one process, and the samples that it lives on. Its monotonic clock runs several times too
/// fast, so that a few seconds hold the warm-up, many rounds and the time after which a node is down. Only the
/// baselines forecast.</summary>
internal sealed class SimulatedSampler : IClock
{
    public const int Speed = 8;
    private const int StepSeconds = 2;
    private const int SeasonSteps = 1_000;
    private const float CoresPerOp = 0.001f;
    private const float IdleCores = 0.02f;

    private readonly SimulatedNode _node;
    private uint _sequence;

    public SimulatedSampler(SimulatedNode node, BalancingPolicy policy)
    {
        (_node, _sequence) = (node, (uint)(node.World.NowMicros / 1000));
        var models = new ModelsInForce(
            new LoadedForecaster(new DemandForecaster([]), Model: null), (_, _) => throw new NotSupportedException());
        var snapshots = new SnapshotBuilder(Telemetry, Loads);
        Balancer = new BalancerService(Loads, new DemandSeries(Loads, SeasonSteps), models, snapshots, Telemetry)
        {
            DefaultPolicy = policy,
        };
    }

    public ClusterTelemetry Telemetry { get; } = new();
    public LoadKeeper Loads { get; } = new(StepSeconds) { SeasonMs = 1000L * StepSeconds * SeasonSteps };
    public BalancerService Balancer { get; }

    public long MonotonicMicros => Speed * _node.Clock.Reading;

    public long WallMs => _node.Time!.WallMs;

    public void OnChanged(MetaCommand? command)
    {
        if (command is AppendHistory history)
            Loads.TryMerge(history.Batch, out _);
    }

    /// <param name="coresOf">The CPU that the leader of a shard needs.</param>
    public UtilizationBlock Sample(Func<ShardEntry, double> coresOf)
    {
        var routing = _node.Core!.Routing;
        ShardDemand[] demands = [.. routing.Map.Shards.Where(shard => routing.LedShards.Contains(shard.Id))
            .Select(shard => new ShardDemand(shard.Id, (float)coresOf(shard) / CoresPerOp, WritesPerSecond: 0)
            {
                CpuMicrosPerSecond = 1e6f * (float)coresOf(shard),
                SizeBytes = 10_000,
            })];
        var reads = demands.Sum(demand => demand.ReadsPerSecond);
        var own = new NodeUtilization(_node.Number, ++_sequence)
        {
            CpuShare = IdleCores + (CoresPerOp * reads),
            CpuAttributedShare = CoresPerOp * reads,
            ReadsPerSecond = reads,
            Health = _node.Core.Health?.Report,
        };
        Telemetry.AcceptOwn(own, demands, MonotonicMicros / 1000);
        return new UtilizationBlock(own, 0, demands);
    }

    public void Hear(UtilizationBlock block) => Telemetry.Accept(block, direct: true, MonotonicMicros / 1000);
}
