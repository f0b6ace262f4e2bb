using System.Collections.Immutable;
using ShardStore.Balancer.Simulation;

namespace ShardStore.Balancer.Capacity;

/// <summary>The running cluster as one to be simulated: its nodes, its placement, and costs as its planner would take
/// them from the snapshot, which from then on are the true ones. Nodes and shards by index, in the order of their ids;
/// added nodes come last.</summary>
internal sealed class CapacityCluster
{
    private readonly ClusterSnapshot _snapshot;
    private readonly NodeLoad[] _nodes;
    private readonly ShardLoad[] _shards;
    private readonly PlanState _state;

    // The part of all requests that enters at each node.
    private readonly double[] _entryShares;

    public CapacityCluster(ClusterSnapshot snapshot)
    {
        _snapshot = snapshot;
        _nodes = [.. snapshot.Nodes.OrderBy(node => node.Id)];
        _shards = [.. snapshot.Shards.OrderBy(shard => shard.Id)];
        var ops = Math.Max(
            _shards.Sum(shard => shard.Demand.OpsPerSecond), _nodes.Sum(node => node.Entry.RequestsPerSecond));
        _entryShares = Array.ConvertAll(_nodes, node => node.Entry.RequestsPerSecond / Math.Max(1, ops));
        // What was learnt over many seconds counts for every node, not what one moment leaves unexplained.
        _state = new PlanState(snapshot with
        {
            Nodes = [.. _nodes.Select(node => node with { LatelyUnexplainedCores = node.BackgroundCores })],
            Policy = BalancingPolicy.Default,
        }, nowMs: long.MaxValue);
    }

    /// <summary>Cores of a node that would be added.</summary>
    public double AddedCores
    {
        get
        {
            var sorted = _nodes.Select(node => node.CapacityCores / node.Speed).Order().ToArray();
            return sorted[sorted.Length / 2];
        }
    }

    /// <summary>The cluster from the first scored step on.</summary>
    public SimulatedCluster With(CapacityChange change, BalancingPolicy policy, int firstStep)
    {
        double[] added = [.. Enumerable.Repeat(AddedCores, change.AddedNodes)];
        var design = new ClusterDesign
        {
            Seed = 1,
            CapacityCores = [.. _nodes.Select(node => node.CapacityCores), .. added],
            IdleCores = [.. Enumerable.Range(0, _nodes.Length).Select(Idle), .. added.Select(_ => AddedIdle())],
            Entry = _state.Entries.IsEmpty ? null : new([.. _entryShares, .. added.Select(_ => 0.0)], _snapshot.Costs)
            {
                TransactionShare = _nodes.Sum(node => node.Entry.TransactionsPerSecond)
                    / Math.Max(1, _nodes.Sum(node => node.Entry.RequestsPerSecond)),
            },
            Zones = Zones(change.AddedNodes),
            Shards = [.. Enumerable.Range(0, _shards.Length).Select(Traits)],
            Placement = [.. _shards.Select(Placement)],
        };
        return new SimulatedCluster(design, Renumbered(policy), Events(change, firstStep));
    }

    /// <summary>The CPU, and then every other resource that a node has a limit of.</summary>
    public ResourcePlan[] Resources(DemandTable demand, CapacityChange change, BalancingPolicy policy) =>
        Array.ConvertAll(_state.Resources, curves => new ResourceRoom(_state, curves).Plan(demand, change, policy));

    /// <summary>What is measured beyond the shards' costs. Of a node that is down nothing is known: it idles as the
    /// others when it returns.</summary>
    private double Idle(int node) => _nodes[node].State == NodeState.Down
        ? _snapshot.Costs.IdleCores : Math.Max(0, _state.Cpu.Background(node));

    private double AddedIdle() => Enumerable.Range(0, _nodes.Length).Average(Idle);

    private ShardTraits Traits(int shard)
    {
        var (mix, costs) = (_shards[shard].Mix, _state.Cpu.Costs);
        return new ShardTraits(
            _shards[shard].SizeBytes, 1 - mix.WriteShare, LeaderCost(shard), costs.Of(shard, ReplicaRole.Follower))
        {
            Bytes = mix.Bytes,
            WrittenBytes = mix.WrittenBytes,
        };
    }

    /// <summary>The simulator needs the cost of a leader that serves all reads. Those that followers serve now for
    /// their own clients are missing from its measured cost.</summary>
    private double LeaderCost(int shard)
    {
        var followerShare = Placement(_shards[shard]).Skip(1).Sum(node => _entryShares[node]);
        return _state.Cpu.Costs.Of(shard, ReplicaRole.Leader)
            + (followerShare * (1 - _shards[shard].Mix.WriteShare) * _snapshot.Costs.ReadCpuSeconds);
    }

    /// <summary>Copies that have no vote yet are part of moves under way, which are left out.</summary>
    private int[] Placement(ShardLoad shard)
    {
        var holders = shard.Replicas.Where(replica => replica.IsVoter).Select(replica => replica.Node)
            .OrderBy(node => node != shard.Leader);
        return [.. holders.Select(node => Array.FindIndex(_nodes, known => known.Id == node))];
    }

    /// <summary>An added node stands in the zone that has the fewest.</summary>
    private string[] Zones(int added)
    {
        var zones = _nodes.Select(node => node.Zone).ToList();
        for (; added > 0; added--)
        {
            zones.Add(zones.GroupBy(zone => zone).OrderBy(group => group.Count())
                .ThenBy(group => group.Key, StringComparer.Ordinal).First().Key);
        }
        return [.. zones];
    }

    private BalancingPolicy Renumbered(BalancingPolicy policy) => policy with
    {
        PinnedShards =
        [
            .. policy.PinnedShards.Select(pinned => Array.FindIndex(_shards, shard => shard.Id.Value == pinned) + 1)
                .Where(place => place > 0),
        ],
    };

    private ImmutableArray<ClusterEvent> Events(CapacityChange change, int firstStep)
    {
        var events = ImmutableArray.CreateBuilder<ClusterEvent>();
        for (var node = 0; node < _nodes.Length; node++)
        {
            if (_nodes[node].State == NodeState.Down)
                events.Add(new ClusterEvent(firstStep, ClusterEventKind.Fail, node));
            if (_nodes[node].IsLeaving || _nodes[node].Id == change.Drained)
                events.Add(new ClusterEvent(firstStep, ClusterEventKind.Drain, node));
        }
        return events.ToImmutable();
    }
}
