using System.Collections.Immutable;
using ShardStore.Balancer.Simulation;

namespace ShardStore.Balancer.Tests.Placement;

/// <summary>A cluster drawn from a seed, in the planner's simulator under flat load: zones, mixed capacities, dead
/// nodes, replicas thrown at random, and sometimes a replica count that the shards do not have.</summary>
internal sealed class RandomPlacement
{
    private const double CoresPerOp = 1e-4;

    private readonly SimulationLane _lane;
    private readonly double[] _ops;
    private readonly ImmutableArray<QuantileForecast> _forecasts;
    private long _nowMs = TestCluster.NowMs;
    private int _tick;

    public RandomPlacement(int seed)
    {
        var random = new Random(seed);
        var (had, nodes) = (random.Next(4) == 0 ? 5 : 3, random.Next(6, 13));
        var (zones, shards) = (random.Next(1, 5), random.Next(12, 65));
        Dead = [.. Shuffled(random, nodes).Take(random.Next(3))];
        var capacities = Enumerable.Range(0, nodes).Select(_ => (double)(2 << random.Next(3))).ToArray();
        Design = new ClusterDesign
        {
            Seed = (ulong)seed,
            CapacityCores = capacities,
            IdleCores = Array.ConvertAll(capacities, cores => 0.02 * cores),
            Zones = [.. Enumerable.Range(0, nodes).Select(node => $"z{(node < zones ? node : random.Next(zones))}")],
            Shards = [.. Enumerable.Range(0, shards).Select(_ => new ShardTraits(
                (long)(200e6 * Math.Exp(2 * random.NextDouble())), 0.75, CoresPerOp, CoresPerOp / 4))],
            Placement = [.. Enumerable.Range(0, shards).Select(_ => WithQuorum(random, nodes, had))],
            ReplicaCount = nodes - Dead.Length < 5 ? 3 : random.Next(5) == 0 ? 8 - had : had,
        };
        var meanOps = 0.1 * capacities.Sum() / shards / CoresPerOp;
        _ops = [.. Design.Shards.Select(_ => (0.5 + random.NextDouble()) * meanOps)];
        _forecasts = [.. _ops.Select(ops => TestCluster.Flat(ops * TestCluster.CoresPerOp))];
        var events = Dead.Select(node => new ClusterEvent(0, ClusterEventKind.Fail, node));
        _lane = new SimulationLane(
            new SimulatedCluster(Design, BalancingPolicy.Default, [.. events]), SimulatedStrategy.Predictive,
            timeline: null);
        _lane.Moves.Started += Started.Add;
    }

    public ClusterDesign Design { get; }
    public int[] Dead { get; }
    public List<Recommendation> Started { get; } = [];

    public int[] Holders(int shard) => [.. _lane.Placement.Replicas(shard).Select(replica => replica.Node.Value - 1)];

    public PlacementHealth Health() => PlacementHealth.Of(new ClusterSnapshot
    {
        Nodes = [.. Design.CapacityCores.Select((cores, node) => new NodeLoad
        {
            Id = new NodeId(node + 1),
            CapacityCores = cores,
            Zone = Design.Zones[node],
            State = _lane.Placement.State(node),
        })],
        Shards = [.. Design.Shards.Select((traits, shard) => new ShardLoad
        {
            Id = new ShardId(shard + 1),
            Replicas = _lane.Placement.Replicas(shard),
            Leader = new NodeId(_lane.Placement.Leader(shard) + 1),
            SizeBytes = traits.SizeBytes,
            DeliberateMoves = _lane.Placement.DeliberateMoves(shard),
        })],
        ReplicaCount = Design.ReplicaCount,
    });

    public void Run(TimeSpan time, double tickSeconds)
    {
        for (var endMs = _nowMs + (long)time.TotalMilliseconds; _nowMs < endMs; _nowMs += (long)(1000 * tickSeconds))
        {
            var demand = new TickDemand
            {
                Tick = _tick,
                ScoredTick = _tick++,
                Step = 0,
                NowMs = _nowMs,
                Seconds = tickSeconds,
                Ops = _ops,
                OpsBefore = _ops,
            };
            _lane.OnTick(demand, _forecasts);
        }
    }

    private static int[] Shuffled(Random random, int nodes)
    {
        var order = Enumerable.Range(0, nodes).ToArray();
        random.Shuffle(order);
        return order;
    }

    /// <summary>No planner can repair a shard that has lost its majority.</summary>
    private int[] WithQuorum(Random random, int nodes, int replicas)
    {
        while (true)
        {
            var holders = Shuffled(random, nodes)[..replicas];
            if (holders.Count(Dead.Contains) <= replicas / 2)
                return holders;
        }
    }
}
