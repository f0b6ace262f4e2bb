using ShardStore.Balancer;
using ShardStore.Node.ClusterState.Metadata;
using ShardStore.Node.Hosting;
using ShardStore.Simulation.Nodes;
using ShardStore.Simulation.World;

namespace ShardStore.Simulation;

/// <summary>Changes what the cluster is made of while faults happen: a node joins, a node is lost for good, and the
/// replica count changes. It then asks for the moves that repair the placement. It chooses among them at random, at any
/// node and from whatever that node knows, so the metadata and the migrations are tested with worse plans than the
/// planner makes.</summary>
public sealed class MembershipPlan(SimulatedCluster cluster)
{
    private readonly SimulatedWorld _world = cluster.World;
    private readonly List<SimulatedNode> _waitingToJoin = [.. cluster.Nodes.Where(node => node.IsAbsent)];
    private SimulatedNode? _lost;
    private bool _isJoinDue;
    private bool _isOver;

    /// <summary>Null once every node has joined.</summary>
    public string? Missing => _waitingToJoin is [var node, ..] ? $"node {node.Number} has not joined" : null;

    public void Start(bool lacksInitialNode)
    {
        // Three replicas are the least that survive the loss of a node, and its replicas need somewhere to go.
        var losesNode = cluster.Shape.Nodes > 3 && (lacksInitialNode || _world.Chance(0.3));
        if (losesNode && lacksInitialNode)
            _lost = cluster.LoseInitialNode();
        else if (losesNode)
            _world.Events.After(_world.Between(1_500_000, 8_000_000), LoseNode);
        // A single replica could not be repaired when its store is damaged.
        var (least, most) = losesNode ? (3, cluster.Shape.Nodes - 1) : (2, cluster.Shape.Nodes);
        if (_world.Chance(0.35))
            _world.Events.After(_world.Between(1_000_000, 5_000_000), () => ChangeCount(least, most));
        _world.Events.After(_world.Between(500_000, 7_000_000), () => _isJoinDue = true);
        Step();
    }

    /// <summary>Nothing new happens from now on; joining and repairing continue.</summary>
    public void Stop() => _isOver = _isJoinDue = true;

    private void LoseNode()
    {
        if (_isOver)
            return;
        _lost = cluster.Node(_world.Random.Next(1, cluster.Shape.InitialNodes + 1));
        _lost.Retire("lost for good");
        _world.Counters.Count("fault: node lost for good");
    }

    private void ChangeCount(int least, int most)
    {
        if (_isOver)
            return;
        var count = _world.Random.Next(least, most + 1);
        Propose(new SetReplicaCount(count), () => _world.Counters.Count("replica count changes"));
        _world.Events.After(_world.Between(500_000, 4_000_000), () => ChangeCount(least, most));
    }

    private void Step()
    {
        if (_isJoinDue && _waitingToJoin is [var node, ..])
            Propose(new AdmitNode(ClusterShape.RecordOf(node.Number), $"nonce {node.Number}"), () => Join(node));
        cluster.Node(cluster.RandomNode()).OnLoop(Repair);
        _world.Events.After(_world.Between(50_000, 400_000), Step);
    }

    private void Join(SimulatedNode node)
    {
        if (!_waitingToJoin.Remove(node))
            return;
        _world.Counters.Count("nodes joined");
        node.IsAbsent = false;
        _world.Events.After(_world.Between(1_000, 500_000), node.Start);
    }

    private void Repair(NodeCore core)
    {
        var state = core.Meta.State;
        foreach (var move in state.Shards.Values.Select(shard => MoveFor(shard, state)).OfType<StartMigration>())
            core.Meta.Propose(move, _ => { });
        if (_lost is { Number: var lost } && state.Nodes.ContainsKey(lost)
            && state.Shards.Values.All(shard => shard.Replicas.All(replica => replica.Node != lost)))
            core.Meta.Propose(new RemoveNode(lost), _ => { });
    }

    private StartMigration? MoveFor(ShardRecord shard, MetaState state)
    {
        if (shard.Replicas.Any(replica => !replica.IsVoter))
            return null;
        int[] holders = [.. shard.Replicas.Select(replica => replica.Node)];
        int[] live = [.. holders.Where(node => node != _lost?.Number)];
        int[] free = [.. state.Nodes.Keys.Where(node => node != _lost?.Number).Except(holders)];
        var isHurt = live.Length < holders.Length;
        if (holders.Length > state.ReplicaCount)
        {
            var leaving = isHurt && _world.Chance(0.7) ? _lost!.Number : AnyOf(live);
            return Move(MoveKind.RemoveReplica, leaving, AnyOf([.. live.Where(node => node != leaving)]));
        }
        if (free.Length == 0)
            return null;
        if (isHurt)
            return Move(MoveKind.ReplicaMove, _lost!.Number, AnyOf(free));
        return holders.Length < state.ReplicaCount ? Move(MoveKind.AddReplica, AnyOf(live), AnyOf(free)) : null;

        StartMigration Move(MoveKind kind, int from, int to) => new(kind, shard.Id, from, to, "simulated repair", 90);
    }

    private int AnyOf(int[] nodes) => nodes[_world.Random.Next(nodes.Length)];

    private void Propose(MetaCommand command, Action accepted) =>
        cluster.Node(cluster.RandomNode()).OnLoop(core => core.Meta.Propose(command, result =>
        {
            if (result.Ok)
                accepted();
        }));
}
