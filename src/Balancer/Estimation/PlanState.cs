namespace ShardStore.Balancer;

/// <summary>The cluster as the planner imagines it: placement and load curves, changed move by move. Nodes and shards
/// are addressed by their index in id order, which makes every result independent of the snapshot's order.</summary>
internal sealed class PlanState
{
    public const int NoNode = PlanPlacement.NoNode;

    private readonly NodeIndex _nodeIndex;
    private readonly PlanPlacement _placement;
    private readonly ShardId[] _ids;
    private readonly double[] _incomingBytes;

    public PlanState(ClusterSnapshot snapshot, long nowMs)
    {
        var layout = new PlanLayout(snapshot);
        (Nodes, Shards, Traits) = (layout.Nodes, layout.Shards, layout.Traits);
        (_nodeIndex, _placement) = (layout.Index, layout.Placement);
        if (snapshot.Policy.Mode == BalancerMode.Reactive)
            Nodes = Array.ConvertAll(Nodes, node => node with { BackgroundCores = null });
        _ids = Array.ConvertAll(Shards, shard => shard.Id);
        _incomingBytes = new double[Nodes.Length];
        Grid = new DemandGrid(snapshot, Shards);
        Entries = new EntryGrid(Nodes, Shards, Grid);
        Rules = new ReplicaRules(snapshot, layout);
        (Zones, Distance) = (layout.Zones, DistanceHarm.Of(snapshot, layout, Grid.Times));
        if (Distance is not null)
            DistanceSearch.ReleaseLeaders(snapshot, layout, Distance, nowMs);
        Evenness = snapshot.MaintainsPlacement ? new Evenness(layout, snapshot.HasAllSizes) : null;
        Resources = new MeasuredCurves(snapshot, this, nowMs).All();
    }

    public NodeLoad[] Nodes { get; }
    public ShardLoad[] Shards { get; }
    public DemandGrid Grid { get; }
    public EntryGrid Entries { get; }
    public NodeTraits Traits { get; }
    public ZoneTable Zones { get; }
    public ReplicaRules Rules { get; }

    /// <summary>Null where distance plays no part.</summary>
    public DistanceHarm? Distance { get; }

    /// <summary>Null where the planner does not maintain the placement.</summary>
    public Evenness? Evenness { get; }

    public ResourceCurves[] Resources { get; }
    public ResourceCurves Cpu => Resources[0];

    public bool TryNode(NodeId id, out int index) => _nodeIndex.TryFind(id, out index);

    public bool TryShard(ShardId id, out int index)
    {
        index = Array.BinarySearch(_ids, id);
        return index >= 0;
    }

    /// <summary>Null where the shard or a node is gone from the snapshot.</summary>
    public MoveCandidate? Find(ShardId shard, NodeId from, NodeId to, MoveKind kind) =>
        TryShard(shard, out var moved) && TryNode(from, out var source) && TryNode(to, out var target)
            ? new MoveCandidate(moved, source, target, kind)
            : null;

    public ReadOnlySpan<(int Node, bool IsVoter)> Replicas(int shard) => _placement.Replicas(shard);

    /// <inheritdoc cref="PlanPlacement.ShardsOf"/>
    public ReadOnlySpan<int> ShardsOf(int node) => _placement.ShardsOf(node);

    public int Leader(int shard) => _placement.Leader(shard);

    public bool Holds(int node, int shard) => _placement.Holds(node, shard);

    /// <summary>For loops over many shards: a look into each one's record would miss the cache every time.</summary>
    public ShardId IdOf(int shard) => _ids[shard];

    public string NameOf(int node) => Nodes[node].Name is { Length: > 0 } name ? name : $"node {Nodes[node].Id}";

    public string NameOf(NodeId id) => TryNode(id, out var node) ? NameOf(node) : $"node {id}";

    /// <summary>Bytes of shards that are on their way to the node and not yet in its measured disk use.</summary>
    public double IncomingBytes(int node) => _incomingBytes[node];

    /// <summary>Of a node that is known to hold the shard.</summary>
    public ReplicaRole HolderRole(int shard, int node) =>
        Leader(shard) == node ? ReplicaRole.Leader : ReplicaRole.Follower;

    public RoleChange AtSource(MoveCandidate move) => move.Kind == MoveKind.AddReplica ? RoleChange.None : new(
        move.Shard, HolderRole(move.Shard, move.From),
        move.Kind == MoveKind.LeaderTransfer ? ReplicaRole.Follower : ReplicaRole.None);

    public RoleChange AtTarget(MoveCandidate move) => new(
        move.Shard, Holds(move.To, move.Shard) ? HolderRole(move.Shard, move.To) : ReplicaRole.None,
        Leader(move.Shard) == move.To ? ReplicaRole.Leader
        : move.Kind == MoveKind.AddReplica ? ReplicaRole.Follower
        : HolderRole(move.Shard, move.From));

    public DistanceSaving SavingOf(MoveCandidate move) =>
        Distance is null || Leader(move.Shard) == NoNode ? default : Distance.SavingOf(move);

    /// <summary>Whether the move takes the shard's leadership to a zone that the policy prefers less.</summary>
    public bool LeavesLeaderZones(MoveCandidate move) => Zones.HasPreference && Leader(move.Shard) == move.From
        && move.Kind != MoveKind.AddReplica && LeaderRank(move.To) > LeaderRank(move.From);

    /// <inheritdoc cref="TopologyRules.LeaderRankOf"/>
    public int LeaderRank(int node) => Zones.LeaderRank(Traits.Zone(node));

    /// <summary>Counts a move as done from a span on. One that the placement has overtaken changes nothing.</summary>
    public void Apply(MoveCandidate move, int span = 0)
    {
        var isHolder = Holds(move.From, move.Shard);
        if (!isHolder || (move.Kind == MoveKind.LeaderTransfer && Leader(move.Shard) != move.From))
            return;
        foreach (var curves in Resources)
        {
            curves.Apply(move.From, AtSource(move), span);
            curves.Apply(move.To, AtTarget(move), span);
        }
        var isNew = move.Kind == MoveKind.AddReplica ? _placement.AddReplica(move.Shard, move.To)
            : move.Kind == MoveKind.ReplicaMove && _placement.MoveReplica(move.Shard, move.From, move.To);
        if (isNew)
            _incomingBytes[move.To] += Shards[move.Shard].SizeBytes;
        if (move.Kind == MoveKind.RemoveReplica)
            _placement.RemoveReplica(move.Shard, move.From);
        if (Leader(move.Shard) == move.From && move.Kind != MoveKind.AddReplica)
            _placement.Lead(move.Shard, move.To);
    }
}
