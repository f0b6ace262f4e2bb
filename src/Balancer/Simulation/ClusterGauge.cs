using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace ShardStore.Balancer.Simulation;

/// <summary>
/// What the controller gets to see, made as the live one makes it: CPU by the second with its noise, smoothed by the
/// median of five; costs fitted over the nodes and learnt from attribution, not the true ones. A measurement stands for
/// the last seconds before a decision: the placement of now under the demand of the tick that has just ended.
/// </summary>
internal sealed class ClusterGauge(ClusterDesign design, SimulatedPlacement placement, MovesUnderWay moves)
{
    /// <summary>Deviation of one second's CPU from the minute's, as a share of it.</summary>
    private const double SecondNoise = 0.03;

    /// <summary>The same of the CPU attributed to a shard.</summary>
    private const double AttributionNoise = 0.05;

    /// <summary>Memory is no object here: a share that limits nothing.</summary>
    private const double OtherShare = 0.2;

    /// <summary>Costs change slowly, and solving for them takes as long as a decision.</summary>
    private const int SolveEveryTicks = 10;

    private readonly NodeLoads _loads = new(design);
    private readonly CostLearning _costs = new(new NodeSpeeds());
    private readonly double[] _seconds = new double[CpuSmoothing.Seconds];

    /// <summary>Learns from a measurement and returns it as the planner takes it.</summary>
    /// <param name="ops">Demand of each shard in the tick that has ended.</param>
    /// <param name="tick">The one that begins now.</param>
    /// <param name="policy">In force.</param>
    /// <param name="forecasts">One a shard; null: none.</param>
    public ClusterSnapshot Measure(
        double[] ops, int tick, BalancingPolicy policy, ImmutableArray<QuantileForecast>? forecasts = null)
    {
        _loads.Fill(placement, ops, moves.Cores);
        var seconds = new NodeLoad[design.Nodes];
        var smoothed = new NodeLoad[design.Nodes];
        for (var node = 0; node < seconds.Length; node++)
        {
            (seconds[node], smoothed[node]) = MeasureNode(node, tick);
        }

        var snapshot = new ClusterSnapshot
        {
            Nodes = ImmutableCollectionsMarshal.AsImmutableArray(seconds),
            Shards = Shards(ops, tick, forecasts),
            InFlight = moves.Running,
            RecentMoves = moves.Finished,
            ReplicaCount = design.ReplicaCount,
            MaintainsPlacement = true,
            Policy = policy,
        };
        _costs.Observe(snapshot, isSolveDue: tick % SolveEveryTicks == 0);
        return _costs.Refine(snapshot with { Nodes = ImmutableCollectionsMarshal.AsImmutableArray(smoothed) });
    }

    private (NodeLoad Second, NodeLoad Smoothed) MeasureNode(int node, int tick)
    {
        var isUp = placement.IsUp(node);
        var share = _loads.Cores[node] / design.CapacityCores[node];
        for (var i = 0; i < _seconds.Length; i++)
        {
            var draw = SeededDraw.Mix(design.Seed, node, ((long)tick * _seconds.Length) + i);
            _seconds[i] = share * Math.Max(0, 1 + (SecondNoise * SeededDraw.Normal(draw)));
        }

        var recent = isUp ? CpuSmoothing.Medians(_seconds) : [];
        var second = Load(node, _seconds[^1]);
        return (second, isUp ? Load(node, recent[^1]) with { RecentCpu = recent } : second);
    }

    private NodeLoad Load(int node, double share) => new()
    {
        Id = new NodeId(node + 1),
        CapacityCores = design.CapacityCores[node],
        Zone = design.Zones.Length > 0 ? design.Zones[node] : "",
        Region = design.RegionOf(node),
        State = placement.State(node),
        IsLeaving = placement.IsLeaving(node),
        SilentSeconds = placement.SilentSeconds(node),
        Entry = _loads.Entries[node],
        Utilization = new ResourceFractions(share, OtherShare, DiskShare(node), 0),
        Used = _loads.Others(node) with { CpuCores = share * design.CapacityCores[node] },
        Capacity = design.Capacities.ElementAtOrDefault(node),
    };

    private double DiskShare(int node) => design.Capacities.ElementAtOrDefault(node).DiskBytes is > 0 and var bytes
        ? _loads.Others(node).DiskBytes / bytes
        : 0;

    private ImmutableArray<ShardLoad> Shards(
        double[] ops, int tick, ImmutableArray<QuantileForecast>? forecasts)
    {
        var shards = new ShardLoad[ops.Length];
        for (var shard = 0; shard < shards.Length; shard++)
        {
            var traits = placement.Traits(shard);
            var draw = SeededDraw.Mix(~design.Seed, shard, tick);
            var (demand, cores) = _loads.Of(placement, shard, ops[shard]);
            shards[shard] = new ShardLoad
            {
                Id = new ShardId(shard + 1),
                Replicas = placement.Replicas(shard),
                Leader = new NodeId(placement.Leader(shard) + 1),
                DeliberateMoves = placement.DeliberateMoves(shard),
                SizeBytes = traits.SizeBytes,
                Demand = demand,
                WrittenBytesPerSecond = ops[shard] * traits.WrittenBytes,
                DiskReadsPerSecond = ops[shard] * traits.MissShare,
                AttributedCpuCores = cores / design.SpeedOf(Math.Max(0, placement.Leader(shard)))
                    * Math.Max(0, 1 + (AttributionNoise * SeededDraw.Normal(draw))),
                Forecast = forecasts?[shard],
            };
        }

        return ImmutableCollectionsMarshal.AsImmutableArray(shards).RemoveAll(shard => shard.Replicas.IsEmpty);
    }
}
