using System.Collections.Immutable;

namespace ShardStore.Balancer;

/// <summary>Everything one round of decisions may know. Immutable and complete: nothing is fetched in the middle of
/// a round, so a decision can be repeated from its snapshot alone. Order of the lists does not matter.</summary>
public sealed record ClusterSnapshot
{
    public required ImmutableArray<NodeLoad> Nodes { get; init; }
    public required ImmutableArray<ShardLoad> Shards { get; init; }
    public ImmutableArray<MoveInFlight> InFlight { get; init; } = [];
    public ImmutableArray<FinishedMove> RecentMoves { get; init; } = [];
    public ImmutableArray<JointUse> JointUses { get; init; } = [];

    /// <summary>At most one entry for each ordered pair of zones. A pair without one counts as having no delay.
    /// </summary>
    public ImmutableArray<ZoneLink> Links { get; init; } = [];

    /// <summary>Whether <see cref="EntryNode.Zones"/> has been measured. Distance counts only then, because clients
    /// that have not been asked about yet would otherwise seem to be everywhere.</summary>
    public bool KnowsClientZones { get; init; }

    /// <summary>Shards that an operator wants to stay for now. Drains, which an operator ordered too, go before that.
    /// </summary>
    public ImmutableArray<ShardId> VetoedShards { get; init; } = [];

    /// <summary>Shards that are being split or merged. They make no move of any kind, and no other split or merge is
    /// due while any is listed.</summary>
    public ImmutableArray<ShardId> Resharding { get; init; } = [];

    /// <summary>The number of voters that each shard should have, as far as there are nodes for them. With 0, every
    /// shard keeps the number it has.</summary>
    public int ReplicaCount { get; init; }

    /// <summary>Whether the planner may propose moves that repair or even out the placement. It is false until all
    /// initial nodes have joined.</summary>
    public bool MaintainsPlacement { get; init; }

    /// <summary>False while the size of some shard has not been reported yet. Bytes are not evened out then.</summary>
    public bool HasAllSizes { get; init; } = true;

    public BalancingPolicy Policy { get; init; } = BalancingPolicy.Default;
    public CostModel Costs { get; init; } = CostModel.Prior;

    /// <summary>What people have been shown: of moves that are about as good a round goes on with these, since a list
    /// that changes with every sample cannot be approved. Each passes the same filters as any other.</summary>
    public ImmutableArray<KeptProposal> Kept { get; init; } = [];

    /// <summary>Bytes on the wire for each byte of shard, after compression, as lately observed. 1 = no gain.</summary>
    public double WireRatio { get; init; } = 1.0;

    /// <summary>The bytes of a shard and of its new writes that recent moves have copied per second. Null until a
    /// large shard has moved.</summary>
    public double? CopyBytesPerSecond { get; init; }

    /// <summary>Time until the next decision: what can wait for it does.</summary>
    public double DecisionSeconds { get; init; } = 10;

    /// <summary>From a measurement until what is decided on it takes effect.</summary>
    public double DelaySeconds { get; init; }

    /// <summary>Nearest first; none: forecasts are taken at their word.</summary>
    public ImmutableArray<DemandCorrection> Corrections { get; init; } = [];

    /// <summary>The nodes that send or receive a replica, or that split or merge one. That takes CPU which no request
    /// explains, and which will not last.</summary>
    internal HashSet<NodeId> CopyingNodes()
    {
        HashSet<NodeId> nodes = [];
        foreach (var move in InFlight.Where(move => move.Kind.CopiesData()))
        {
            nodes.UnionWith([move.From, move.To]);
            nodes.UnionWith(Shards.Where(shard => shard.Id == move.Shard).Select(shard => shard.Leader));
        }
        foreach (var shard in Resharding.SelectMany(id => Shards.Where(shard => shard.Id == id)))
            nodes.UnionWith(shard.Replicas.Select(replica => replica.Node));
        return nodes;
    }
}
