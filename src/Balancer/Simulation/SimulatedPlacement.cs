using System.Collections.Immutable;

namespace ShardStore.Balancer.Simulation;

/// <summary>Where shards lie and which nodes are there. Nodes and shards by index from 0; their ids are one more.
/// </summary>
internal sealed class SimulatedPlacement
{
    public const int NoNode = -1;

    private readonly List<ShardTraits> _traits;
    private readonly List<ImmutableArray<ShardReplica>> _replicas;
    private readonly List<int> _leader;
    private readonly NodeState[] _states;
    private readonly bool[] _isLeaving;
    private readonly int[] _held;
    private readonly double[] _silentSeconds;
    private readonly List<ImmutableArray<DeliberateMove>> _deliberate;

    public SimulatedPlacement(ClusterDesign design)
    {
        _traits = [.. design.Shards];
        EntryShares = design.Entry is { Rates: not null } ? new double[design.Nodes] : design.Entry?.Shares ?? [];
        _replicas = [.. design.Placement.Select(nodes => ImmutableArray.Create(Array.ConvertAll(nodes, Replica)))];
        _leader = [.. design.Placement.Select(nodes => nodes[0])];
        _states = new NodeState[design.Nodes];
        Array.Fill(_states, NodeState.Active);
        _isLeaving = new bool[design.Nodes];
        _held = new int[design.Nodes];
        _silentSeconds = new double[design.Nodes];
        _deliberate = _leader.ConvertAll(_ => ImmutableArray<DeliberateMove>.Empty);
        foreach (var node in design.Placement.SelectMany(nodes => nodes))
        {
            _held[node]++;
        }
    }

    /// <summary>The part of the requests that enters at each node now; see <see cref="SimulatedEntry"/>.</summary>
    public double[] EntryShares { get; set; }

    public bool AnyLeaving { get; private set; }

    /// <summary>Retired shards count too.</summary>
    public int Shards => _traits.Count;

    public ShardTraits Traits(int shard) => _traits[shard];

    public void Change(int shard, ShardTraits traits) => _traits[shard] = traits;

    /// <summary>Empty for a shard that a split or merge has retired.</summary>
    public ImmutableArray<ShardReplica> Replicas(int shard) => _replicas[shard];

    /// <summary>Or <see cref="NoNode"/> while no replica is up.</summary>
    public int Leader(int shard) => _leader[shard];

    public NodeState State(int node) => _states[node];

    public bool IsLeaving(int node) => _isLeaving[node];

    public double SilentSeconds(int node) => _silentSeconds[node];

    public ImmutableArray<DeliberateMove> DeliberateMoves(int shard) => _deliberate[shard];

    /// <summary>Lets time pass for the nodes that are down.</summary>
    public void Advance(double seconds)
    {
        for (var node = 0; node < _states.Length; node++)
        {
            _silentSeconds[node] = IsUp(node) ? 0 : _silentSeconds[node] + seconds;
        }
    }

    public bool IsUp(int node) => _states[node] != NodeState.Down;

    /// <summary>Whether the node costs anything: one that was drained and is empty does not.</summary>
    public bool IsInService(int node) => IsUp(node) && !(_isLeaving[node] && _held[node] == 0);

    public void Apply(ClusterEvent happened)
    {
        var node = happened.Node;
        switch (happened.Kind)
        {
            case ClusterEventKind.Fail:
                _states[node] = NodeState.Down;
                break;
            case ClusterEventKind.Return:
                _states[node] = _isLeaving[node] ? NodeState.Draining : NodeState.Active;
                break;
            default:
                _isLeaving[node] = true;
                AnyLeaving = true;
                _states[node] = IsUp(node) ? NodeState.Draining : NodeState.Down;
                break;
        }

        for (var shard = 0; shard < _leader.Count; shard++)
        {
            if (_leader[shard] == NoNode || !IsUp(_leader[shard]))
            {
                _leader[shard] = Elected(shard);
            }
        }
    }

    /// <summary>Carries out a move that has come to its end. False, and no change, where a node that it needs is gone
    /// or the placement has overtaken it.</summary>
    public bool TryApply(MoveInFlight move)
    {
        var (shard, from, to) = (move.Shard.Value - 1, move.From.Value - 1, move.To.Value - 1);
        if (!IsUp(to) || !Holds(shard, from) || _leader[shard] == NoNode)
        {
            return false;
        }

        if (Holds(shard, to) == move.Kind.CopiesData()
            || (move.Kind == MoveKind.LeaderTransfer && _leader[shard] != from))
        {
            return false;
        }

        var isGivenUp = move.Kind is MoveKind.ReplicaMove or MoveKind.RemoveReplica;
        _replicas[shard] = move.Kind switch
        {
            MoveKind.ReplicaMove => _replicas[shard].Replace(Replica(from), Replica(to)),
            MoveKind.AddReplica => _replicas[shard].Add(Replica(to)),
            MoveKind.RemoveReplica => _replicas[shard].Remove(Replica(from)),
            _ => _replicas[shard],
        };
        _held[from] -= isGivenUp ? 1 : 0;
        _held[to] += move.Kind.CopiesData() ? 1 : 0;
        var movesLeader = _leader[shard] == from && move.Kind != MoveKind.AddReplica;
        var ended = new FinishedMove(move.Shard, move.From, move.To, move.Kind, EndedMs: 0) { Cause = move.Cause };
        _deliberate[shard] = DeliberateMove.After(_deliberate[shard], ended, movesLeader);
        _leader[shard] = movesLeader ? to : _leader[shard];
        return true;
    }

    /// <summary>Adds a shard with the next index.</summary>
    public void Add(ShardTraits traits, IEnumerable<int> nodes, int leader)
    {
        _traits.Add(traits);
        _replicas.Add([.. nodes.Select(Replica)]);
        _leader.Add(leader);
        _deliberate.Add([]);
        CountHeld(Shards - 1, 1);
    }

    public void Retire(int shard)
    {
        CountHeld(shard, -1);
        (_replicas[shard], _leader[shard]) = ([], NoNode);
    }

    private void CountHeld(int shard, int by)
    {
        foreach (var replica in _replicas[shard])
        {
            _held[replica.Node.Value - 1] += by;
        }
    }

    private int Elected(int shard)
    {
        foreach (var replica in _replicas[shard])
        {
            if (IsUp(replica.Node.Value - 1))
            {
                return replica.Node.Value - 1;
            }
        }

        return NoNode;
    }

    private bool Holds(int shard, int node) => _replicas[shard].Contains(Replica(node));

    private static ShardReplica Replica(int node) => new(new NodeId(node + 1), IsVoter: true);
}
